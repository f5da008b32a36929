# docs/operate/kubernetes.md explains the procedures, and values.schema.json has the allowed values.

# standalone: one node. group: a primary with replicas that fail over by themselves, for any client.
# sentinel: a primary with replicas, and Valkey's Sentinel. cluster: one or more shards.
# It cannot be changed after the installation.
mode: cluster
# The number of shards of a cluster. An upgrade that changes it migrates the slots.
shards: 1
# The primary and its replicas, in a group, in each shard or under Sentinel: at least 2 * minReplicasToAck + 1.
nodesPerShard: 3
# The directive min-replicas-to-ack.
minReplicasToAck: 1
# In a group, whether CONFIG SET and ACL changes on the primary reach all pods and survive restarts: group-share-settings.
# If it is unset, a new group shares them, and an existing one keeps its choice.
# shareSettings: true
# How long a primary must be silent before it is replaced: cluster-node-timeout, or Sentinel's down-after-milliseconds.
failureTimeoutMillis: 5000
# More lines for cairn.conf. They override the chart's. In a group that shares its settings, a hook applies the changes, as
# the user default with auth.secretName. It compares with the ConfigMap cairn-applied, which helm uninstall leaves behind,
# and applies nothing if that is missing.
config: ""
# The one revision that may be installed while a pod is not ready, for a repair. Writes can stop meanwhile.
upgradeWhenNotReady: 0

# The image that bin/cairn-package builds. An empty tag stands for the version of the packaged chart.
image:
  repository: cairn
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

auth:
  enabled: true
  # An existing Secret with the key "password", for clients, replication and Sentinel. Required if auth is enabled.
  secretName: ""
  # Another such Secret, whose password is accepted too while you replace the password.
  secondSecretName: ""
  # In the mode group, the user "cairn-replica", whose password is the key "replication-password" of these Secrets:
  # none, defined (the nodes accept it) or used (they also log in as it). An upgrade can move by one of these steps.
  # It cannot be combined with an aclfile.
  replicationUser: none

tls:
  # An existing Secret with tls.crt, tls.key and ca.crt. If it is set, all ports except the metrics port use TLS.
  # The certificate must be valid for both server and client authentication.
  secretName: ""
  # A DNS name in that certificate, which the nodes and the tools in the pods then require of every server. If it is
  # empty, they accept any certificate from ca.crt, so set it if that CA also issues others.
  serverName: ""
  # The directive tls-auth-clients.
  authClients: false
  # Whether the metrics port, the probes and the ServiceMonitor use HTTPS. It cannot be combined with authClients.
  metrics: false

backup:
  # s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX. Each pod archives to a directory with its own name below it.
  url: ""
  # An existing Secret with environment variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and so on.
  secretName: ""
  # An existing Secret with the entry archive.key, which "cairn backup key" creates. It encrypts the backups, and a restore
  # uses it too. Empty for no encryption.
  keySecretName: ""
  # Whether a pod with an empty volume restores the archive of its primary, and then needs only a partial resync. If the
  # restore fails, a full resync follows. It can also follow an outdated archive, and then needs space for both copies.
  seedReplicas: false

# Starts a new release from backups. Nothing is restored once a node of the shard has data or any node is in a group.
# The mode standalone needs backup.url, and a pod that has archived later data there fails instead of restoring again.
restore:
  # One entry per shard: the URL of one pod's archive, such as s3://BUCKET/PREFIX/cairn-shard0-0, or "none".
  archives: []
  # The slots of the shards whose backups are not restored, such as "8192-16383". The log of join names them.
  giveUpSlots: ""
  # The time to restore, such as "2026-12-19 14:03:22 UTC". Empty for the end of each archive.
  until: ""
  # Like backup.secretName, which is the default. In the mode standalone, it must be able to read backup.url too.
  secretName: ""
  # Whether to restore backups that are not encrypted, although backup.keySecretName is set.
  allowPlain: false

# These apply to the server and to the restore, for example to trust the CA of a bucket.
javaOptions: ""
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The volume claim of each node. An upgrade alone cannot change it, and the chart never deletes it.
persistence:
  size: 10Gi
  # Empty for the default class.
  storageClass: ""

# The server sizes its memory budget from the limit.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}
# For the container that runs "cairn join", and for the Jobs that resize a cluster. The launcher needs a limit of 256Mi.
toolResources:
  requests: {cpu: 20m, memory: 128Mi}
  limits: {memory: 384Mi}

# The Sentinels find a new replica within ten seconds, and cannot promote it before.
sentinel:
  replicas: 3
  # The name under which clients ask for the primary.
  primaryName: cairn
  image:
    repository: docker.io/valkey/valkey
    tag: 9.1.0
    pullPolicy: IfNotPresent
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 128Mi}

monitoring:
  # The namespaces whose pods may read the metrics and the status page, such as that of Prometheus.
  namespaces: []
  # These need the custom resources of the Prometheus Operator.
  serviceMonitor: false
  # The rules cover all releases, so enable them in only one.
  alertRules: false
  # The labels by which Prometheus selects both.
  labels: {}

ports:
  client: 6379
  # In a group, the Service forwards its port "client" to this one, which leads to the primary from every pod.
  primary: 6400
  bus: 16379
  metrics: 9121
  sentinel: 26379
# Admits only monitoring.namespaces to the metrics port, and only the release's own pods to the cluster bus, which has
# no login without auth or tls. It also closes any port that config adds.
networkPolicy: true
clusterDomain: cluster.local

# required or preferred: whether the nodes of a shard, and the Sentinels, must be in different topology domains.
antiAffinity: required
topologyKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
# An existing service account for the nodes, for example one with a web identity for the bucket.
serviceAccountName: ""
# It must cover a delay of 5 seconds, the handover, shutdown-timeout and archive-shutdown-timeout.
terminationGracePeriodSeconds: 60
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 6379
  runAsGroup: 6379
  fsGroup: 6379
  # By default the kubelet would change the group and mode of every data file at each start.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
