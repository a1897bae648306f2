apiVersion: v1
kind: Service
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # A pod gets ready only after it has reached the others.
  publishNotReadyAddresses: true
  selector: {{- include "tidemark.selector" . | nindent 4 }}
  ports:
    - { name: clients, port: 9092 }
    - { name: controller, port: 9093 }
    - { name: nodes, port: 9094 }
    - { name: http, port: 9404 }
{{- if .Values.schemas.enabled }}
    - { name: schemas, port: 8081 }
{{- end }}
