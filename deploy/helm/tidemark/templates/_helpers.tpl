{{/* Of every object. A StatefulSet's name may have 52 characters. */}}
{{- define "tidemark.name" -}}
{{- .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-tidemark" .Release.Name) (contains "tidemark" .Release.Name)) | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "tidemark.selector" -}}
app.kubernetes.io/name: tidemark
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* These must not match the selector, or the Service and the disruption budget would count a hook's pod. */}}
{{- define "tidemark.hookLabels" -}}
app.kubernetes.io/name: tidemark-hook
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "tidemark.labels" -}}
{{ include "tidemark.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "tidemark.metadata" -}}
name: {{ include "tidemark.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "tidemark.labels" . | nindent 2 }}
{{- end }}

{{/* A pod's host name; takes the root context and the ordinal. */}}
{{- define "tidemark.host" -}}
{{- $root := first . }}
{{- $name := include "tidemark.name" $root }}
{{- printf "%s-%d.%s.%s.svc.%s" $name (last .) $name $root.Release.Namespace $root.Values.clusterDomain }}
{{- end }}

{{/*
Completes the values, and comes first in every template. With --reuse-values, a release of an earlier chart has no
defaults for the values that were added since.
*/}}
{{- define "tidemark.values" -}}
{{- $isReused := not (and (hasKey .Values "trial") (hasKey .Values "restore")) }}
{{- range $key, $defaults := dict "hooks" dict "apply" dict "external" dict "rack" dict "tieredStorage" dict "backup" dict "restore" dict "schemas" dict "metrics" dict "serviceAccount" dict
  "podSecurityContext" (dict "runAsNonRoot" true "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000 "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault"))
  "securityContext" (dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL"))) }}
{{- $given := get $.Values $key }}
{{- if not (kindIs "map" $given) }}
{{- $_ := set $.Values $key $defaults }}
{{- else if $isReused }}
{{- range $field, $default := $defaults }}
{{- $_ := set $given $field (ternary (get $given $field) $default (hasKey $given $field)) }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.trial }}
{{- if not (has (int .Values.replicas) (list 1 3)) }}
{{- fail "a trial has one pod; to grow it, set trial=false and plaintext=true" }}
{{- end }}
{{- $id := printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 21 | printf "%sA" }}
{{- range $key, $value := dict "replicas" 1 "controllers" 1 "minReadySeconds" 0 "bootstrap" (ne (toString .Values.bootstrap) "false") "clusterId" (.Values.clusterId | default $id) "plaintext" (not (or .Values.tls.secretName .Values.scram.secretName)) }}
{{- $_ := set $.Values $key $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* A quantity such as 10Gi as a number. */}}
{{- define "tidemark.bytes" -}}
{{- $unit := regexFind "[A-Za-z]+$" . }}
{{- $bytes := trimSuffix $unit . | float64 }}
{{- if eq $unit "m" }}
{{- /* Kubernetes stores 1.2Ti in thousandths. */}}
{{- $bytes = divf $bytes 1000 }}
{{- $unit = "" }}
{{- end }}
{{- range until (get (dict "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6) (trunc 1 $unit | upper) | int) }}
{{- $bytes = mulf $bytes (ternary 1024 1000 (hasSuffix "i" $unit)) }}
{{- end }}
{{- $bytes | int64 }}
{{- end }}

{{- define "tidemark.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (include "tidemark.name" .) }}
{{- end }}

{{/* The ConfigMaps in which the controllers record their first start, as a JSON list. files/format.sh creates them. */}}
{{- define "tidemark.startRecords" -}}
{{- $names := list }}
{{- range until (int .Values.controllers) }}
{{- $names = append $names (printf "%s-%d-started" (include "tidemark.name" $) .) }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{- define "tidemark.fileChecksum" -}}
{{- list .Values.apply.file .Values.apply.args | toJson | sha256sum }}
{{- end }}
