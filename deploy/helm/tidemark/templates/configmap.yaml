{{- include "tidemark.values" . }}
{{- include "tidemark.validate" . }}
# Changes to this restart no pod. A pod takes from it only its place in the cluster, and its other configs from its own
# revision. Pods of the charts before 0.4 read all of it, until an upgrade has replaced them.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
data:
  file-checksum: {{ include "tidemark.fileChecksum" . | quote }}
  format.sh: | {{- .Files.Get "files/format.sh" | trim | nindent 4 }}
  {{- range $id := until (int .Values.replicas) }}
  {{- $pod := printf "%s-%d" (include "tidemark.name" $) $id }}
  {{- $votes := lt $id (int $.Values.controllers) }}
  {{ $pod }}.properties: | {{- include "tidemark.podConfigs" (list $ $id false) | nindent 4 }}
  {{- if include "tidemark.isFormatted" (list $ $id) }}
  {{ $pod }}.format: |
    --cluster-id={{ $.Values.clusterId }}
    {{- if and $votes $.Values.bootstrap }}
    --initial-controllers={{ include "tidemark.initialControllers" $ }}
    {{- else if $votes }}
    --no-initial-controllers
    {{- end }}
  {{- end }}
  {{- end }}
  {{- range $id := .Values.maintenance | default list | uniq }}
  {{ include "tidemark.name" $ }}-{{ int $id }}.maintenance: ""
  {{- end }}
