{{- include "tidemark.values" . }}
{{- $name := include "tidemark.serviceAccount" . }}
{{- if or .Values.serviceAccount.create .Values.serviceAccount.annotations (not .Values.serviceAccount.name) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
  annotations: {{ .Values.serviceAccount.annotations | default dict | toJson }}
automountServiceAccountToken: false
---
{{- end }}
# For the container 'format', which alone has a token. It reads the release's ConfigMap to make that the records' owner.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
rules:
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ include "tidemark.name" . | quote }}], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: {{ include "tidemark.startRecords" . }}, verbs: [create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "tidemark.name" . | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name | quote }}, namespace: {{ .Release.Namespace | quote }} }
{{- if .Values.rack.nodeLabel }}
{{- $role := printf "%s.%s.rack" .Release.Namespace (include "tidemark.name" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role | quote }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role | quote }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name | quote }}, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
