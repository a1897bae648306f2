{{- include "tidemark.values" . }}
{{- with .Values.external }}
{{- range $id := ternary (until (int $.Values.replicas)) list (not (not .type)) }}
{{- $external := $.Values.external }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tidemark.name" $ }}-{{ $id }}-ext
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "tidemark.labels" $ | nindent 4 }}
  annotations: {{ $external.annotations | default dict | toJson | replace "{id}" (toString $id) }}
spec:
  type: {{ $external.type }}
  # A broker leads partitions before its pod is ready, and until its last moment.
  publishNotReadyAddresses: true
  selector:
    {{- include "tidemark.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "tidemark.name" $ }}-{{ $id }}
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  ports:
    - name: external
      port: 9092
      targetPort: 9095
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add ($external.firstNodePort | default 30092) $id }}
      {{- end }}
{{- end }}
{{- end }}
