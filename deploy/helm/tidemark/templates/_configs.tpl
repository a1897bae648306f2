{{/* The lines of server.properties that all nodes share. */}}
{{- define "tidemark.sharedConfigs" -}}
{{- $controllers := list }}
{{- range until (int .Values.controllers) }}
{{- $controllers = append $controllers (printf "%s:9093" (include "tidemark.host" (list $ .))) }}
{{- end }}
{{- $configs := dict
  "log.dirs" "/var/lib/tidemark/data"
  "controller.listener.names" "CONTROLLER"
  "controller.quorum.bootstrap.servers" (join "," $controllers)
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
{{- range $key, $value := .Values.config }}
{{- if or (hasKey $configs $key) (has $key (list "node.id" "process.roles" "listeners" "advertised.listeners")) }}
{{- fail (printf "the chart sets %s itself; remove it from config" $key) }}
{{- end }}
{{- /* JSON, because Helm would print a large number as 1e+06. */}}
{{- $configs = set $configs $key (ternary (toString $value) (toJson $value) (kindIs "string" $value)) }}
{{- end }}
{{- range $key, $value := $configs }}
{{ $key }}={{ $value | replace "\\" "\\\\" | replace "\n" "\\n" }}
{{- end }}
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
