{{/* What the pods of nodes and of Jobs share. */}}
{{- define "tidemark.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
imagePullSecrets: {{- toYaml .Values.image.pullSecrets | nindent 2 }}
nodeSelector: {{- toYaml .Values.nodeSelector | nindent 2 }}
tolerations: {{- toYaml .Values.tolerations | nindent 2 }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- end }}

{{- define "tidemark.image" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.securityContext | nindent 2 }}
{{- end }}

{{/* What both containers of a node's pod have. */}}
{{- define "tidemark.nodeEnv" -}}
- name: POD_NAME
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
{{- if not .Values.plaintext }}
- { name: TIDEMARK_COMMAND_CONFIG, value: /etc/tidemark/nodes/client.properties }
{{- end }}
{{- with .Values.env }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "tidemark.nodeMounts" -}}
- { name: data, mountPath: /var/lib/tidemark }
- { name: tmp, mountPath: /tmp }
- { name: nodes, mountPath: /etc/tidemark/nodes }
{{- if not .Values.plaintext }}
- { name: tls, mountPath: /etc/tidemark/tls, readOnly: true }
{{- end }}
{{- if .Values.tieredStorage.secretName }}
- { name: bucket, mountPath: /etc/tidemark/bucket, readOnly: true }
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/*
The spec of a Job that connects as a node does. It takes a dictionary:
  root, name   the root context, and the container's name
  script       files/SCRIPT.sh, which gets args
  isEarly      whether it runs before the release's objects, and those of a parent chart, exist
  files        texts for /etc/tidemark/job, by name
  env, envFrom, volumes, mounts, resources   for the container
*/}}
{{- define "tidemark.job" -}}
{{- $job := . }}
{{- with .root -}}
{{- $files := mustMerge (dict "client.properties" (include "tidemark.clientConfigs" .)) ($job.files | default dict) -}}
backoffLimit: 0
template:
  metadata:
    labels:
      {{- include "tidemark.hookLabels" . | nindent 6 }}
      {{- with .Values.podLabels }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    annotations:
      {{- range $name, $text := $files }}
      tidemark/{{ $name }}: {{ toJson $text }}
      {{- end }}
      {{- with .Values.hooks.podAnnotations }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
  spec:
    restartPolicy: Never
    # As process 1, the shell ignores SIGTERM. Each of its steps can be interrupted.
    terminationGracePeriodSeconds: 1
    {{- include "tidemark.pod" . | nindent 4 }}
    {{- if not $job.isEarly }}
    serviceAccountName: {{ include "tidemark.serviceAccount" . | quote }}
    {{- end }}
    affinity: {{- pick (.Values.affinity | default dict) "nodeAffinity" | toYaml | nindent 6 }}
    containers:
      - name: {{ $job.name }}
        # Inline, because before an upgrade the ConfigMap is the old one, or does not exist.
        command:
          - sh
          - -c
          - |
            {{- .Files.Get "files/job.sh" | trim | nindent 12 }}
            {{- .Files.Get (printf "files/%s.sh" $job.script) | trim | nindent 12 }}
          - {{ $job.script }}.sh
        args: {{ toJson ($job.args | default list) }}
        {{- include "tidemark.image" . | nindent 8 }}
        envFrom: {{ toJson ($job.envFrom | default list) }}
        env:
          - { name: POD_NAME, value: {{ include "tidemark.name" . }}-0 }
          {{- range .Values.env }}
          {{- /* Placeholders may need these, but a server's JVM options do not suit a command. */}}
          {{- if not (regexMatch "^TIDEMARK_.*_OPTS$" .name) }}
          - {{ toJson . }}
          {{- end }}
          {{- end }}
          - { name: TIDEMARK_HEAP_OPTS, value: -XX:MaxRAMPercentage=50 }
          - { name: TIDEMARK_COMMAND_CONFIG, value: /etc/tidemark/job/client.properties }
          - { name: NAME, value: {{ include "tidemark.name" . | quote }} }
          - { name: NAMESPACE, value: {{ .Release.Namespace | quote }} }
          {{- range $job.env }}
          - {{ toJson . }}
          {{- end }}
        resources: {{- $job.resources | default .Values.hooks.resources | default .Values.resources | toYaml | nindent 10 }}
        volumeMounts:
          - { name: tmp, mountPath: /tmp }
          - { name: job, mountPath: /etc/tidemark/job, readOnly: true }
          {{- if not .Values.plaintext }}
          - { name: tls, mountPath: /etc/tidemark/tls, readOnly: true }
          {{- end }}
          {{- range $job.mounts }}
          - {{ toJson . }}
          {{- end }}
    volumes:
      # A backup's uploads wait here, and need about 1 GiB.
      - { name: tmp, emptyDir: {} }
      - name: job
        downwardAPI:
          items:
            {{- range $name, $_ := $files }}
            - { path: {{ $name }}, fieldRef: { fieldPath: "metadata.annotations['tidemark/{{ $name }}']" } }
            {{- end }}
      {{- if not .Values.plaintext }}
      # The mode is 0440.
      - { name: tls, secret: { secretName: {{ .Values.tls.secretName | quote }}, defaultMode: 288, optional: {{ not (not $job.isEarly) }} } }
      {{- end }}
      {{- range $job.volumes }}
      - {{ toJson . }}
      {{- end }}
{{- end }}
{{- end }}
