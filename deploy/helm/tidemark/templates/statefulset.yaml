{{- $scheme := ternary "HTTP" "HTTPS" .Values.plaintext }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "tidemark.name" . }}
  replicas: {{ .Values.replicas }}
  # No pod is ready before a majority of the controllers runs. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "tidemark.selector" . | nindent 8 }}
      annotations:
        # Restarts the pods when their configs change, but not for replicas or bootstrap.
        checksum/configs: {{ include "tidemark.sharedConfigs" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      imagePullSecrets: {{- toYaml .Values.image.pullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "tidemark.selector" . | nindent 20 }}
        {{- end }}
      initContainers:
        - name: format
          command: [sh, /etc/tidemark/nodes/format.sh, $(POD_NAME)]
          {{- include "tidemark.container" . | nindent 10 }}
            {{- if not .Values.plaintext }}
            - { name: scram, mountPath: /etc/tidemark/scram, readOnly: true }
            {{- end }}
      containers:
        - name: tidemark
          args: [server, --config, /etc/tidemark/nodes/$(POD_NAME).properties]
          {{- include "tidemark.container" . | nindent 10 }}
          ports:
            - { name: clients, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
            - { name: nodes, containerPort: 9094 }
            - { name: http, containerPort: 9404 }
          # Recovery after a crash can keep a shard busy for long.
          startupProbe:
            httpGet: { path: /readyz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 6
            failureThreshold: 900
          # Both respond within 5 s, with the reason if a shard hangs.
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 6
      volumes:
        - { name: tmp, emptyDir: { medium: Memory, sizeLimit: 64Mi } }
        - { name: nodes, configMap: { name: {{ include "tidemark.name" . }} } }
        {{- if not .Values.plaintext }}
        # The mode is 0440.
        - { name: tls, secret: { secretName: {{ .Values.tls.secretName | quote }}, defaultMode: 288 } }
        - { name: scram, secret: { secretName: {{ .Values.scram.secretName | quote }}, defaultMode: 288 } }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size | quote }} } }
