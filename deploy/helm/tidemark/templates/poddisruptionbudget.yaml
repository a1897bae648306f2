apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
