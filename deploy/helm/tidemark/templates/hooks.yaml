{{- include "tidemark.values" . }}
{{- if dig "enabled" true .Values.hooks }}
{{- $env := list }}
{{- range $name, $value := dict
  "REPLICAS" .Values.replicas
  "CONTROLLERS" .Values.controllers
  "CLUSTER_DOMAIN" .Values.clusterDomain
  "FORMATS_VOTERS" (and .Values.clusterId .Values.bootstrap)
  "FIRST_LEAVING_HOST" (include "tidemark.host" (list . (int .Values.replicas)))
  "REQUIRE_IN_SYNC" (dig "requireInSync" true .Values.hooks)
  "SYNC_TIMEOUT_S" (dig "syncTimeoutSeconds" 60 .Values.hooks | int)
  "FILE_CHECKSUM" (include "tidemark.fileChecksum" .)
  "THROTTLE" (dig "throttle" "" .Values.hooks) }}
{{- $env = append $env (dict "name" $name "value" (toString $value)) }}
{{- end }}

{{- $check := dict "name" "check" "script" "check" "events" "pre-upgrade" "weight" -1 "isEarly" true
  "files" (dict "server.properties" (include "tidemark.podConfigs" (list . 0 true))) }}
{{- $volumes := list (dict "name" "running" "configMap" (dict "name" (include "tidemark.name" .) "optional" true)) }}
{{- range deepCopy (.Values.extraVolumes | default list) }}
{{- /* The Job must not wait for a claim that a node holds, or for an object that this upgrade creates. */}}
{{- if or .secret .configMap }}
{{- $_ := set (or .secret .configMap) "optional" true }}
{{- end }}
{{- $volumes = append $volumes (ternary (dict "name" .name "emptyDir" dict) . (hasKey . "persistentVolumeClaim")) }}
{{- end }}
{{- $_ := set $check "volumes" $volumes }}
{{- $_ = set $check "mounts" (append (.Values.extraVolumeMounts | default list) (dict "name" "running" "mountPath" "/etc/tidemark/running")) }}

{{- $balance := dict "name" "balance" "script" "scale" "args" (list "balance") "events" "post-upgrade,post-rollback" "weight" 0 }}
{{- if not .Values.plaintext }}
{{- $_ = set $balance "volumes" (list (dict "name" "scram" "secret" (dict "secretName" .Values.scram.secretName "defaultMode" 288))) }}
{{- $_ = set $balance "mounts" (list (dict "name" "scram" "mountPath" "/etc/tidemark/scram")) }}
{{- end }}
{{- $jobs := list $check (dict "name" "retire" "script" "scale" "args" (list "retire") "events" "pre-upgrade,pre-rollback" "weight" 0 "isEarly" true) $balance }}

{{- if and .Values.apply.file (not .Values.restore.from) }}
{{- $text := ternary .Values.apply.file (toJson .Values.apply.file) (kindIs "string" .Values.apply.file) }}
{{- if gt (len $text) 200000 }}
{{- fail "apply.file is over 200 kB, which a pod cannot carry; run 'tidemark apply' from your pipeline instead" }}
{{- end }}
{{- /* The Job logs in with a certificate, and so cannot compare passwords. A rollback does not apply an older file. */}}
{{- $args := concat (ternary (list "--fit") list (not (not .Values.trial))) (.Values.apply.args | default list) }}
{{- $apply := dict "name" "apply" "script" "apply" "events" "post-install,post-upgrade" "weight" 1 "files" dict }}
{{- range $job := list $check $apply }}
{{- $_ := set $job.files "cluster.yaml" $text }}
{{- $_ = set $job "args" $args }}
{{- with $.Values.apply.secretName }}
{{- $_ = set $job "args" (append $args "--set-passwords") }}
{{- $_ = set $job "envFrom" (list (dict "secretRef" (dict "name" . "optional" (not (not $job.isEarly))))) }}
{{- end }}
{{- end }}
{{- $jobs = append $jobs $apply }}
{{- end }}

{{- range $job := $jobs }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "tidemark.name" $ }}-{{ .name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "tidemark.hookLabels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ .events }}
    helm.sh/hook-weight: {{ .weight | quote }}
    # A failed Job stays, for its log.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec: {{- include "tidemark.job" (set (set $job "root" $) "env" $env) | nindent 2 }}
{{- end }}
{{- end }}
