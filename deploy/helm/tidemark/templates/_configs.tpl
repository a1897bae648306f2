{{/* The lines of server.properties that all nodes share. */}}
{{- define "tidemark.sharedConfigs" -}}
{{- $configs := dict
  "log.dirs" "/var/lib/tidemark/data"
  "controller.listener.names" "CONTROLLER"
  "inter.broker.listener.name" "NODES"
  "listener.security.protocol.map" "CLIENTS:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT"
  "tidemark.http.listener" "0.0.0.0:9404" }}
{{- if not .Values.plaintext }}
{{- $configs = mustMergeOverwrite $configs (dict
  "listener.security.protocol.map" "CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL"
  "config.providers" "directory"
  "config.providers.directory.class" "org.apache.kafka.common.config.provider.DirectoryConfigProvider"
  "ssl.keystore.type" "PEM"
  "ssl.keystore.key" "${directory:/etc/tidemark/tls:tls.key}"
  "ssl.keystore.certificate.chain" "${directory:/etc/tidemark/tls:tls.crt}"
  "ssl.truststore.type" "PEM"
  "ssl.truststore.location" "/etc/tidemark/tls/ca.crt"
  "listener.name.nodes.ssl.client.auth" "required"
  "listener.name.controller.ssl.client.auth" "required"
  "tidemark.http.ssl.enable" "true"
  "sasl.enabled.mechanisms" "SCRAM-SHA-512"
  "listener.name.clients.scram-sha-512.sasl.jaas.config" "org.apache.kafka.common.security.scram.ScramLoginModule required;"
  "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
  "super.users" (printf "User:%s" (join ";User:" (prepend .Values.scram.superUsers .Values.tls.subject)))) }}
{{- end }}
{{- if .Values.schemas.enabled }}
{{- $_ := set $configs "tidemark.schemas.listener" "0.0.0.0:8081" }}
{{- end }}
{{- if .Values.tieredStorage.url }}
{{- range $key, $value := pick .Values.tieredStorage "url" "region" "endpoint" "credentials" }}
{{- if $value }}
{{- $_ := set $configs (printf "tidemark.remote.%s" $key) $value }}
{{- end }}
{{- end }}
{{- if .Values.tieredStorage.secretName }}
{{- $_ := set $configs "tidemark.remote.key.file" "/etc/tidemark/bucket" }}
{{- end }}
{{- end }}
{{- if .Values.external.type }}
{{- $_ := set $configs "listener.security.protocol.map" (printf "%s,EXTERNAL:%s" (get $configs "listener.security.protocol.map") (ternary "PLAINTEXT" "SASL_SSL" .Values.plaintext)) }}
{{- end }}
{{- $own := concat (keys $configs) (list "node.id" "broker.id" "log.dir" "process.roles" "listeners" "advertised.listeners" "controller.quorum.bootstrap.servers" "tidemark.form" "tidemark.join") }}
{{- $configs = set $configs "log.segment.bytes" (include "tidemark.segmentBytes" .) }}
{{- range $key, $value := .Values.config }}
{{- /* JSON, because Helm would print a large number as 1e+06. */}}
{{- $text := ternary (toString $value) (toJson $value) (kindIs "string" $value) }}
{{- if and (eq $key "config.providers") (hasKey $configs $key) }}
{{- $text = printf "%s,%s" (get $configs $key) $text }}
{{- else if has (lower $key) $own }}
{{- fail (printf "the chart sets %s itself; remove it from config" $key) }}
{{- else if and (kindIs "float64" $value) (ge (float64 $value) 9007199254740992.0) }}
{{- fail (printf "Helm rounds a number as large as that of %s; put it in quotes" $key) }}
{{- else if and (kindIs "bool" $value) (has $key (list "tidemark.leader.lease" "tidemark.fencing.fast")) }}
{{- /* YAML reads on and off as booleans. */}}
{{- $text = ternary "on" "off" $value }}
{{- end }}
{{- $configs = set $configs $key $text }}
{{- end }}
{{- /* Clients outside must get what protects those inside. */}}
{{- range $key := ternary (keys $configs | sortAlpha) list (not (not .Values.external.type)) }}
{{- $external := regexReplaceAll `(?i)^listener\.name\.clients\.` $key "listener.name.external." }}
{{- if not (hasKey $configs $external) }}
{{- $_ := set $configs $external (get $configs $key) }}
{{- end }}
{{- end }}
{{- range $key, $value := $configs }}
{{ $key }}={{ $value | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" | replace "\u0085" "\\u0085" | replace "\u2028" "\\u2028" | replace "\u2029" "\\u2029" }}
{{- end }}
{{- end }}

{{/* The addresses of the pods that are controllers; takes the root context and a port. */}}
{{- define "tidemark.controllers" -}}
{{- $root := first . }}
{{- range $id := until (min $root.Values.controllers $root.Values.replicas | int) }}
{{- if $id }},{{ end }}{{ include "tidemark.host" (list $root $id) }}:{{ last $ }}
{{- end }}
{{- end }}

{{/*
A pod's server.properties; takes the root context, the ordinal, and whether to add the external listener with a dummy
address. Only files/configure.sh knows the real one, and the rack.
*/}}
{{- define "tidemark.podConfigs" -}}
{{- $id := index . 1 }}
{{- $hasExternal := and (last .) (first .).Values.external.type }}
{{- with first . }}
{{- $host := include "tidemark.host" (list . $id) }}
{{- $votes := lt $id (int .Values.controllers) }}
{{- $controllers := include "tidemark.controllers" (list . 9093) -}}
node.id={{ $id }}
process.roles=broker{{ if $votes }},controller{{ end }}
listeners=CLIENTS://:9092,NODES://:9094{{ if $votes }},CONTROLLER://:9093{{ end }}{{ if $hasExternal }},EXTERNAL://:9095{{ end }}
advertised.listeners=CLIENTS://{{ $host }}:9092,NODES://{{ $host }}:9094{{ if $votes }},CONTROLLER://{{ $host }}:9093{{ end }}{{ if $hasExternal }},EXTERNAL://{{ $host }}:9095{{ end }}
{{- $shared := include "tidemark.sharedConfigs" . }}
{{ ternary $shared (regexReplaceAll `(?i)\nlistener\.name\.external\..*` $shared "") (not (not $hasExternal)) | trim }}
controller.quorum.bootstrap.servers={{ $controllers }}
{{- if not (include "tidemark.isFormatted" (list . $id)) }}
tidemark.{{ ternary "form" "join" (and $votes (not .Values.clusterId) (ne (toString .Values.bootstrap) "false")) }}={{ $controllers }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Not empty if a pod's empty volume is formatted with the clusterId; takes the root context and the ordinal. After the
bootstrap it joins instead, since only that gives a controller its vote.
*/}}
{{- define "tidemark.isFormatted" -}}
{{- $root := first . }}
{{- $isOnlyController := and (eq (last .) 0) (eq (int $root.Values.controllers) 1) }}
{{- if and $root.Values.clusterId (or $root.Values.bootstrap $isOnlyController) }}true{{ end }}
{{- end }}

{{/* Commands in pods and Jobs connect as a node does. */}}
{{- define "tidemark.clientConfigs" -}}
bootstrap.servers={{ include "tidemark.controllers" (list . 9094) }}
{{- if not .Values.plaintext }}
security.protocol=SSL
{{- range regexFindAll `(?m)^(ssl\.|config\.providers).*` (include "tidemark.sharedConfigs" .) -1 }}
{{ . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Only whole segments are deleted, so a volume must hold many: 1/128 of it, from 8 MiB to 1 GiB. */}}
{{- define "tidemark.segmentBytes" -}}
{{- divf (include "tidemark.bytes" .Values.storage.size) 128 | minf 1073741824 | maxf 8388608 | int64 }}
{{- end }}

{{/* The first voters. A directory id is 16 bytes in Base64, derived so that all pods agree. */}}
{{- define "tidemark.initialControllers" -}}
{{- $voters := list }}
{{- range until (int .Values.controllers) }}
{{- $directory := printf "%s/%d" $.Values.clusterId . | sha256sum | trunc 21 }}
{{- $voters = append $voters (printf "%d@%s:9093:%sA" . (include "tidemark.host" (list $ .)) $directory) }}
{{- end }}
{{- join "," $voters }}
{{- end }}
