{{/* Rejects values that would open or break the cluster. files/check.sh does what needs the image. */}}
{{- define "tidemark.validate" -}}
{{- if and (not .Values.clusterId) (lt (min .Values.replicas .Values.controllers) 2) }}
{{- fail "a single controller cannot tell a new volume from a lost one; set trial=true, or for a new cluster controllers=1, bootstrap=true, and clusterId to the output of 'tidemark random-uuid'" }}
{{- end }}
{{- if and .Values.clusterId .Release.IsInstall (not (kindIs "bool" .Values.bootstrap)) }}
{{- fail "set bootstrap=true for a new cluster, or bootstrap=false if its volumes exist" }}
{{- end }}
{{- if and .Values.clusterId (gt (int .Values.controllers) (int .Values.replicas)) }}
{{- fail "with a clusterId, replicas must be at least controllers" }}
{{- end }}
{{- range $key, $_ := include "tidemark.selector" . | fromYaml }}
{{- if hasKey ($.Values.podLabels | default dict) $key }}
{{- fail (printf "the chart selects its pods by %s; remove it from podLabels" $key) }}
{{- end }}
{{- end }}
{{- if and .Values.plaintext (or .Values.tls.secretName .Values.scram.secretName) }}
{{- fail "plaintext=true would ignore tls.secretName and scram.secretName; remove it or them" }}
{{- end }}
{{- if not (or .Values.plaintext (and .Values.tls.secretName .Values.scram.secretName)) }}
{{- fail "set tls.secretName and scram.secretName, or plaintext=true for a cluster that is open to all pods, or trial=true for one such pod" }}
{{- end }}
{{- if or (not .Values.tls.subject) (regexMatch `^/|;|[^\\], | = ` .Values.tls.subject) }}
{{- fail "write tls.subject like CN=tidemark,O=shop, as 'openssl x509 -noout -subject -nameopt RFC2253' prints it" }}
{{- end }}
{{- range .Values.scram.superUsers }}
{{- if regexMatch "^$|^User:|[;,]" . }}
{{- fail (printf "scram.superUsers has %q; list one name per item, without User:" .) }}
{{- end }}
{{- end }}
{{- if and (eq (toString (get .Values.config "ssl.client.auth")) "required") (not (hasKey .Values.config "listener.name.http.ssl.client.auth")) }}
{{- fail "ssl.client.auth=required would lock out the probes and not apply to clients; set listener.name.clients.ssl.client.auth" }}
{{- end }}
{{- range .Values.env }}
{{- if and (hasPrefix "KAFKA_" .name) (not (contains (printf ":%s}" .name) (toJson $.Values.config))) }}
{{- fail (printf "the pods would ignore %s; set configs in config, and JVM options in TIDEMARK_JVM_OPTS or TIDEMARK_HEAP_OPTS" .name) }}
{{- end }}
{{- end }}
{{- with .Values.external }}
{{- if and .type $.Values.plaintext (not .allowPlaintext) }}
{{- fail "without TLS and logins, anyone who reaches the external address has all rights; set the two secrets, or external.allowPlaintext=true" }}
{{- end }}
{{- if and (eq (toString .type) "LoadBalancer") (not (or (contains "{id}" (.host | default "")) (and .host (eq (int $.Values.replicas) 1)))) }}
{{- fail "each pod gets a load balancer, whose name it must know; set external.host like kafka-{id}.example.com" }}
{{- end }}
{{- if and .loadBalancerSourceRanges (ne (toString .type) "LoadBalancer") }}
{{- fail "external.loadBalancerSourceRanges would restrict nothing; remove it, or set external.type=LoadBalancer" }}
{{- end }}
{{- end }}
{{- if and .Values.rack.nodeLabel (hasKey .Values.config "broker.rack") }}
{{- fail "rack.nodeLabel sets broker.rack; remove that from config" }}
{{- end }}
{{- if and .Values.metrics.enabled (not .Values.plaintext) (not .Values.metrics.secretName) (ne (toString (get .Values.config "tidemark.http.public.metrics")) "true") }}
{{- fail "Prometheus needs a login; set metrics.secretName to a secret with a username and a password" }}
{{- end }}
{{- with .Values.tieredStorage }}
{{- if and (not .url) (or .region .endpoint .secretName .credentials) }}
{{- fail "tieredStorage names no bucket; set tieredStorage.url to s3://BUCKET/PREFIX" }}
{{- end }}
{{- if and .url (not (or .region .endpoint)) }}
{{- fail "set tieredStorage.region for Amazon S3, or tieredStorage.endpoint for another store" }}
{{- end }}
{{- if and .url (eq (not .secretName) (not .credentials)) }}
{{- fail "set either tieredStorage.secretName to a secret with the bucket's keys, or tieredStorage.credentials to web-identity, container or instance" }}
{{- end }}
{{- if and (has .credentials (list "web-identity" "container")) (not (or $.Values.serviceAccount.annotations $.Values.serviceAccount.create $.Values.serviceAccount.name)) }}
{{- fail (printf "tieredStorage.credentials=%s takes the role of a service account; set serviceAccount.annotations, .create or .name" .credentials) }}
{{- end }}
{{- if and .url $.Values.backup.to (or (hasPrefix (printf "%s/" (trimSuffix "/" .url)) (printf "%s/" $.Values.backup.to)) (hasPrefix (printf "%s/" (trimSuffix "/" $.Values.backup.to)) (printf "%s/" .url))) }}
{{- fail "tieredStorage.url and backup.to overlap; give each a prefix of its own" }}
{{- end }}
{{- end }}
{{- range $key, $target := dict "backup.to" .Values.backup.to "restore.from" .Values.restore.from }}
{{- if and $target (not (hasPrefix "s3://" $target)) (not (and $.Values.backup.claimName (hasPrefix "/backups/" (printf "%s/" $target)))) }}
{{- fail (printf "%s must be s3://BUCKET/PREFIX, or a directory in /backups with backup.claimName" $key) }}
{{- end }}
{{- end }}
{{- if and .Values.apply.file (not (dig "enabled" true .Values.hooks)) }}
{{- fail "a hook applies apply.file; remove hooks.enabled=false, or run 'tidemark apply' yourself" }}
{{- end }}
{{- range .Values.maintenance }}
{{- if ge (int .) (int $.Values.replicas) }}
{{- fail (printf "maintenance has %d, but there is no such pod" (int .)) }}
{{- end }}
{{- end }}
{{- include "tidemark.validateStorage" . }}
{{- end }}

{{/* Kubernetes never changes a StatefulSet's claim template. Without access to it, as in Argo CD, its own error says so. */}}
{{- define "tidemark.validateStorage" -}}
{{- $name := include "tidemark.name" . }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $claim := (first .spec.volumeClaimTemplates).spec }}
{{- $size := toString $claim.resources.requests.storage }}
{{- $growth := sub (include "tidemark.bytes" $.Values.storage.size) (include "tidemark.bytes" $size) }}
{{- if or (lt $growth -1) (ne ($claim.storageClassName | default "") ($.Values.storage.className | default "")) }}
{{- fail (printf "a volume cannot shrink or change its class, so keep storage.size=%s and storage.className=%q. Or run 'kubectl -n %s delete statefulset %s --cascade=orphan', upgrade again, and replace the volumes one at a time" $size ($claim.storageClassName | default "") $.Release.Namespace $name) }}
{{- else if gt $growth 1 }}
{{- $steps := list }}
{{- range until (int .spec.replicas) }}
{{- $steps = append $steps (printf `kubectl -n %s patch pvc data-%s-%d -p '{"spec":{"resources":{"requests":{"storage":"%s"}}}}'` $.Release.Namespace $name . $.Values.storage.size) }}
{{- end }}
{{- fail (printf "Kubernetes cannot change storage.size of a running StatefulSet. These commands enlarge the volumes and keep the pods running; then upgrade again:\n%s\nkubectl -n %s delete statefulset %s --cascade=orphan\n" (join "\n" $steps) $.Release.Namespace $name) }}
{{- end }}
{{- end }}
{{- end }}
