{{- include "tidemark.values" . }}
{{- $restores := not (not .Values.restore.from) }}
{{- if or $restores .Values.backup.to }}
{{- $name := ternary "restore" "backup" $restores }}
{{- $args := ternary
  (concat (list "restore" (printf "--from=%v" .Values.restore.from)) (.Values.restore.args | default list))
  (concat (list "backup" (printf "--to=%v" .Values.backup.to)) (.Values.backup.args | default list)) $restores }}
{{- $job := dict "root" . "name" $name "script" "command" "args" $args "env" .Values.backup.env "resources" .Values.backup.resources }}
{{- with .Values.backup.claimName }}
{{- $_ := set $job "volumes" (list (dict "name" "backups" "persistentVolumeClaim" (dict "claimName" .))) }}
{{- $_ = set $job "mounts" (list (dict "name" "backups" "mountPath" "/backups")) }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  # A CronJob's name may have 52 characters.
  name: {{ include "tidemark.name" . | trunc 44 | trimSuffix "-" }}-{{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | default "17 * * * *" | quote }}
  {{- if $restores }}
  # It never runs by itself: 'kubectl create job --from' copies it.
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      {{- if not $restores }}
      # A Job that hangs would keep all later ones from starting. The next one continues what it has copied.
      activeDeadlineSeconds: {{ .Values.backup.timeoutSeconds | default 86400 | int }}
      {{- end }}
      {{- include "tidemark.job" $job | nindent 6 }}
{{- end }}
