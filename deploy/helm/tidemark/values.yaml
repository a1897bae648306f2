# See docs/kubernetes.md.

# The output of 'tidemark random-uuid'. It never changes.
clusterId: ""

# true only while a new cluster starts for the first time: empty volumes then become its first voters.
# Otherwise an empty volume joins the running cluster, as a replaced disk has to. An installation must say which.
bootstrap: null

# Every pod is a broker, and its ordinal is its node id.
replicas: 3

# How many of the first pods are also controllers. It never changes.
controllers: 3

image:
  # The project publishes no image: push your own (docs/packages.md).
  repository: tidemark
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

tls:
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. All nodes use it as server and as client,
  # so it has to be valid for NAME and *.NAME.NAMESPACE.svc.CLUSTER_DOMAIN.
  secretName: ""
  # The certificate's subject. Whoever has a certificate of this CA with this subject is a super user.
  subject: CN=tidemark

scram:
  # A secret whose keys are the first users and whose values are their passwords. Only the bootstrap reads it, but it has to stay.
  secretName: ""
  superUsers: [admin]

# true runs without TLS, logins and ACLs, in place of the two secrets.
plaintext: false

# Further lines of server.properties, as key: value.
config: {}

# Further variables, such as TIDEMARK_JVM_OPTS, in the form of a container's env.
env: []

storage:
  # Also sets log.segment.bytes, to 1/128 of it and at most 1 GiB, unless config does.
  size: 10Gi
  # The cluster's default if empty.
  className: ""

# The heap follows the memory limit.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# How long a rolling update waits after a pod is ready, for its replicas to rejoin their ISRs.
minReadySeconds: 30

clusterDomain: cluster.local
podAnnotations: {}
nodeSelector: {}
tolerations: []
# If empty, pods prefer different machines.
affinity: {}
