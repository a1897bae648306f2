{{- include "tidemark.values" . }}
{{- $scheme := ternary "HTTP" "HTTPS" .Values.plaintext }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "tidemark.name" . }}
  replicas: {{ .Values.replicas }}
  # No pod is ready before a majority of the controllers runs. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "tidemark.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # A container that restarts before its pod is updated keeps these.
        tidemark/configs: {{ include "tidemark.sharedConfigs" . | trim | printf "%s\n" | toJson }}
        # Restarts the pods when their roles or addresses change, but not for replicas or bootstrap.
        checksum/configs: {{ list .Values.controllers .Values.clusterDomain | toJson | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: 120
      {{- include "tidemark.pod" . | nindent 6 }}
      serviceAccountName: {{ include "tidemark.serviceAccount" . | quote }}
      # Kubernetes copies the name here, and back. Unless Helm owns both, a rollback keeps an account that it has deleted.
      serviceAccount: {{ include "tidemark.serviceAccount" . | quote }}
      {{- $spread := .Values.topologySpreadConstraints }}
      {{- if and (not $spread) .Values.rack.nodeLabel }}
      {{- $spread = list (dict "topologyKey" .Values.rack.nodeLabel "whenUnsatisfiable" "ScheduleAnyway") }}
      {{- end }}
      {{- with $spread }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $defaults := dict "maxSkew" 1 "whenUnsatisfiable" "DoNotSchedule" "labelSelector" (dict "matchLabels" (include "tidemark.selector" $ | fromYaml)) }}
        {{- range $key, $value := . }}
        {{- $_ := set $defaults $key $value }}
        {{- end }}
        - {{ toJson $defaults }}
        {{- end }}
      {{- end }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "tidemark.selector" . | nindent 20 }}
        {{- end }}
      initContainers:
        - name: format
          command:
            - sh
            - -c
            - |
              {{- .Files.Get "files/configure.sh" | trim | nindent 14 }}
              {{- .Files.Get "files/format.sh" | trim | nindent 14 }}
            - format.sh
            - $(POD_NAME)
          {{- include "tidemark.image" . | nindent 10 }}
          env:
            {{- include "tidemark.nodeEnv" . | nindent 12 }}
            {{- with .Values.external }}
            {{- if .type }}
            - { name: EXTERNAL_TYPE, value: {{ .type }} }
            - { name: EXTERNAL_HOST, value: {{ .host | default "" | quote }} }
            - { name: FIRST_NODE_PORT, value: {{ .firstNodePort | default 30092 | quote }} }
            - { name: NODE_IP, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
            {{- end }}
            {{- end }}
            {{- with .Values.rack.nodeLabel }}
            - { name: RACK_LABEL, value: {{ . | quote }} }
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            {{- include "tidemark.nodeMounts" . | nindent 12 }}
            - { name: cluster, mountPath: /etc/tidemark/cluster, readOnly: true }
            - { name: revision, mountPath: /etc/tidemark/revision, readOnly: true }
            {{- if not .Values.plaintext }}
            - { name: scram, mountPath: /etc/tidemark/scram, readOnly: true }
            {{- end }}
            - { name: api, mountPath: /etc/tidemark/api, readOnly: true }
      containers:
        - name: tidemark
          args: [server, --config, /etc/tidemark/nodes/$(POD_NAME).properties, "@/tmp/arguments"]
          {{- include "tidemark.image" . | nindent 10 }}
          env: {{- include "tidemark.nodeEnv" . | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts: {{- include "tidemark.nodeMounts" . | nindent 12 }}
          ports:
            - { name: clients, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: nodes, containerPort: 9094 }
            - { name: http, containerPort: 9404 }
            {{- if .Values.schemas.enabled }}
            - { name: schemas, containerPort: 8081 }
            {{- end }}
            {{- if .Values.external.type }}
            - { name: external, containerPort: 9095 }
            {{- end }}
          # Recovery after a crash can keep a shard busy for long.
          startupProbe:
            httpGet: { path: /readyz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 6
            failureThreshold: 900
          # Both respond within 5 s, with the reason if a shard hangs.
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 6
          # Rolling updates and the disruption budget wait for this one.
          readinessProbe:
            httpGet: { path: /syncz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 6
      volumes:
        - { name: tmp, emptyDir: { medium: Memory, sizeLimit: 64Mi } }
        - { name: nodes, emptyDir: { medium: Memory, sizeLimit: 1Mi } }
        - { name: cluster, configMap: { name: {{ include "tidemark.name" . }} } }
        - name: revision
          downwardAPI: { items: [{ path: configs, fieldRef: { fieldPath: "metadata.annotations['tidemark/configs']" } }] }
        {{- if not .Values.plaintext }}
        # The mode is 0440.
        - { name: tls, secret: { secretName: {{ .Values.tls.secretName | quote }}, defaultMode: 288 } }
        - { name: scram, secret: { secretName: {{ .Values.scram.secretName | quote }}, defaultMode: 288 } }
        {{- end }}
        {{- with .Values.tieredStorage.secretName }}
        # Optional, because a pod must serve its local records even without the bucket's keys.
        - { name: bucket, secret: { secretName: {{ . | quote }}, defaultMode: 288, optional: true } }
        {{- end }}
        - name: api
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
              - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
              # A pod that finds its record here need not call the API.
              {{- range include "tidemark.startRecords" . | fromJsonArray }}
              - configMap: { name: {{ . | quote }}, optional: true }
              {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size | quote }} } }
