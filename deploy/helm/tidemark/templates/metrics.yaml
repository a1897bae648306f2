{{- include "tidemark.values" . }}
{{- if .Values.metrics.enabled }}
{{- $name := include "tidemark.name" . }}
{{- /* The rules take a job for a cluster, and know the findings by their job's name. */}}
{{- $job := printf "tidemark/%s/%s" .Release.Namespace $name }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "tidemark.metadata" . | nindent 2 }}
    {{- range $key, $value := .Values.metrics.labels }}
    {{ $key | quote }}: {{ $value | quote }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  endpoints:
    {{- range $path, $suffix := dict "/metrics" "" "/metrics/findings" "-findings" }}
    - port: http
      path: {{ $path }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ print $job $suffix | quote }} }
        # A pod's address changes with every restart.
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
        {{- if $suffix }}
        # Each target examines the whole cluster.
        - { action: keep, sourceLabels: [__meta_kubernetes_pod_name], regex: ".*-[012]" }
        {{- end }}
      {{- if not $.Values.plaintext }}
      scheme: https
      tlsConfig:
        serverName: {{ include "tidemark.host" (list $ 0) }}
        ca: { secret: { name: {{ $.Values.tls.secretName | quote }}, key: ca.crt } }
      {{- with $.Values.metrics.secretName }}
      basicAuth:
        username: { name: {{ . | quote }}, key: username }
        password: { name: {{ . | quote }}, key: password }
      {{- end }}
      {{- end }}
    {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "tidemark.metadata" . | nindent 2 }}
    {{- range $key, $value := .Values.metrics.labels }}
    {{ $key | quote }}: {{ $value | quote }}
    {{- end }}
spec: {{- .Files.Get "files/rules.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
