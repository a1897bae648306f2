# See docs/run/kubernetes.md.

# true runs one pod, and needs no other value. Without the two secrets below, it has no TLS, logins or ACLs.
trial: false

# Every pod is a broker, and its ordinal is its node id. Change it with 'helm upgrade', not 'kubectl scale'.
replicas: 3

# How many of the first pods are also controllers, once there are that many. It can only grow.
controllers: 3

# If empty, the pods form the cluster themselves. Otherwise the output of 'tidemark random-uuid', which never changes.
clusterId: ""

# Empty volumes start a new cluster only at the release's first start. false: never; they only join a running one.
# An installation with a clusterId must set it: to true only while a new cluster starts for the first time.
bootstrap: null

# The ordinals of pods that start no node, so that you can repair their volumes with 'kubectl exec -c format'.
maintenance: []

# The Jobs that check an upgrade and retire pods before it, and that balance new pods and apply the file after it.
hooks:
  enabled: true
  # Fails an upgrade if a pod other than the last stays down or out of sync for syncTimeoutSeconds.
  requireInSync: true
  syncTimeoutSeconds: 60
  # Of the moves, such as 200MB/s or none. The commands' default if empty.
  throttle: ""
  podAnnotations: {}
  resources:
    requests: { cpu: 100m, memory: 512Mi }
    limits: { memory: 512Mi }

image:
  # The project publishes no image: load or push that of a release (docs/start/packages.md).
  repository: tidemark
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

tls:
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. All nodes use it as server and as client,
  # so it has to be valid for *.NAME.NAMESPACE.svc.CLUSTER_DOMAIN, the Service's names, and external.host.
  secretName: ""
  # The certificate's subject. Whoever has a certificate of this CA with this subject is a super user.
  subject: CN=tidemark

scram:
  # A secret whose keys are the first users and whose values are their passwords. Only a cluster without users reads it, but it has to stay.
  secretName: ""
  superUsers: [admin]

# true runs without TLS, logins and ACLs, in place of the two secrets.
plaintext: false

# Further lines of server.properties, as key: value.
config: {}

# Further variables, such as TIDEMARK_JVM_OPTS, in the form of a container's env.
env: []

# Topics, users, ACLs and quotas, applied after every installation and upgrade (docs/run/apply.md).
apply:
  # The file's content, or its text from --set-file apply.file=cluster.yaml.
  file: null
  # A secret whose keys are the variables that password-env names.
  secretName: ""
  # Further options of 'tidemark apply', such as --prune=acls.
  args: []

# Access from outside Kubernetes, through a Service for each pod. {id} stands for the pod's ordinal.
external:
  # NodePort or LoadBalancer; none if empty.
  type: ""
  # Where clients reach a pod, such as kafka-{id}.example.com. With NodePort, the IP address of its node if empty.
  host: ""
  # With NodePort, the port of the first pod. The others follow.
  firstNodePort: 30092
  annotations: {}
  loadBalancerSourceRanges: []
  # Anyone who reaches the address then has all rights.
  allowPlaintext: false

rack:
  # A pod's broker.rack is this label of its node, such as topology.kubernetes.io/zone. It needs a ClusterRole.
  nodeLabel: ""

# The bucket in which topics with remote.storage.enable keep their history (docs/run/tiered-storage.md).
tieredStorage:
  # s3://BUCKET/PREFIX; no tiered storage if empty.
  url: ""
  # Amazon S3 needs the region, and any other store the endpoint.
  region: ""
  endpoint: ""
  # A secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. New keys in it need no restart.
  secretName: ""
  # In place of the secret, the role of serviceAccount or of the machine: web-identity, container or instance.
  credentials: ""

# A CronJob that backs up the cluster (docs/run/backup.md). claimName, env and resources also apply to a restore.
backup:
  # Such as s3://BUCKET/PREFIX, or /backups/main with claimName; no backups if empty.
  to: ""
  schedule: "17 * * * *"
  timeoutSeconds: 86400
  # Further options of 'tidemark backup'.
  args: []
  # A claim to mount at /backups.
  claimName: ""
  # Variables, such as a bucket's keys, in the form of a container's env.
  env: []
  resources:
    requests: { cpu: 200m, memory: 1Gi }
    limits: { memory: 1Gi }

restore:
  # A backup's target. While it is set, there is a template for a restore Job, and no backups or applied file.
  from: ""
  # Further options of 'tidemark restore'.
  args: []

# The schema registry, at port 8081 of every pod. See docs/develop/schemas.md.
schemas:
  enabled: false

# A ServiceMonitor and the alert rules, for the Prometheus Operator.
metrics:
  enabled: false
  # Unless plaintext: a secret with the username and password of a user with Describe on the cluster.
  secretName: ""
  # The labels by which your Prometheus selects the two objects.
  labels: {}

storage:
  # Also sets log.segment.bytes, to 1/128 of it and at most 1 GiB, unless config does.
  size: 10Gi
  # The cluster's default if empty.
  className: ""

# The heap follows the memory limit.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# How long a pod must be ready to count as available. Kubernetes may ignore it in a rolling update.
minReadySeconds: 30

# For the condition of a parent chart's dependency. This chart does not read it.
enabled: true

# The name of all objects, in place of one that follows from the release's. It never changes.
fullnameOverride: ""

clusterDomain: cluster.local
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# If empty, pods prefer different machines.
affinity: {}
# A constraint without a labelSelector gets that of the pods. If empty, pods prefer different racks.
topologySpreadConstraints: []
priorityClassName: ""

# More volumes for the nodes, such as the secret with a link's file.
extraVolumes: []
extraVolumeMounts: []

# For all pods but those that run before an upgrade. Annotations, which can grant a bucket's role, imply create.
serviceAccount:
  # Whether to create the account that name names.
  create: false
  # If empty, the chart creates an account with its own name.
  name: ""
  annotations: {}

# null removes a field. On OpenShift, remove runAsUser, runAsGroup and fsGroup.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
