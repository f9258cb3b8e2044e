# The guide is docs/guide/kubernetes.md.
image:
  repository: localhost/holdfast
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local

# The number of brokers. A broker's id is its pod's ordinal.
replicaCount: 3
# How many of the first brokers are also controllers: 1, 3 or 5. It cannot change later.
# 0 means 3, or 1 with fewer than three brokers. With one controller, topics have one replica by default.
controllers: 0
# Default: derived from the namespace and the name. Set it after a restore.
clusterId: ""
# Properties of all nodes, such as `log.retention.hours: 72`.
config: {}
# The topics, acls, groups and schemas of a seed file (docs/guide/seed-file.md). Its users are auth.users.
seed: {}

auth:
  # Without logins, everyone who can connect may do everything.
  enabled: true
  # Names of the applications' users, who log in with SCRAM or PLAIN, and may do what ACLs allow.
  # An upgrade or rollback that takes one out of this list revokes its password for good.
  users: []
  # A Secret with the keys admin-password, broker-password and USER-password. Default: NAME-auth is generated.
  # Passwords consist of printable ASCII characters, without spaces, double quotes and backslashes.
  # After changing one, restart the StatefulSet. After changing broker-password, delete all its pods at once.
  existingSecret: ""

tls:
  # Without TLS, records and PLAIN passwords cross the network unencrypted. With logins, port 9095 still has TLS.
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt. Default: NAME-tls is generated, with ca.crt also in the ConfigMap NAME-ca.
  existingSecret: ""

persistence:
  # It can only grow, if the class allows that.
  size: 8Gi
  # It cannot change later. Default: the cluster's default class.
  storageClass: ""

# A broker divides its memory limit among its heap and buffers: see Memory in docs/guide/sizing.md.
resources:
  requests: { cpu: 100m, memory: 512Mi }
  limits: { memory: 1Gi }
# For the console, backups, the hook and the test.
toolResources:
  requests: { cpu: 10m, memory: 128Mi }
  limits: { memory: 512Mi }

# A Service for each broker, NAME-ORDINAL-external.
externalAccess:
  enabled: false
  # LoadBalancer, NodePort or ClusterIP.
  type: LoadBalancer
  # HOST:PORT for each broker, in order. HOST must lead to its Service, which gets PORT as its port or node port.
  addresses: []
  # For all these Services.
  annotations: {}
  # Further annotations for each Service, in order, such as its fixed address.
  brokerAnnotations: []
  # The networks that may connect to the load balancers, such as 203.0.113.0/24. Default: all.
  loadBalancerSourceRanges: []
  # A Secret with tls.crt and tls.key for these hosts, such as from a public authority. Default: that of `tls`.
  tlsSecret: ""

# Sets broker.rack to a label of the pod's node, so that new partitions are spread over the zones. Needs a ClusterRole.
rack:
  enabled: false
  topologyKey: topology.kubernetes.io/zone

# Lets only brokers reach the ports of replication and the quorum. The lists have peers, as in a NetworkPolicy's `from`.
networkPolicy:
  enabled: false
  # May reach the client port and the schema registry. Default: all pods of the namespace.
  clients: []
  # May reach metrics and events, such as your Prometheus.
  monitoring: []

# Checks of the hook to leave out, for an upgrade that repairs a cluster: availability, references, revocation.
skipChecks: []

# The schema registry, on port 8081 of the Service NAME, with the brokers' TLS and logins.
schemaRegistry:
  enabled: false

# See docs/guide/team.md.
console:
  enabled: false
  readOnly: false
  # `password`, `sso` or `both`. Without it, everybody acts as admin, with the token in the console's log.
  signIn: ""
  # The address that browsers use, such as https://kafka.example.com. Without it or tlsSecret, only
  # `kubectl port-forward` reaches the console.
  publicUrl: ""
  oidc:
    issuer: ""
    clientId: ""
    # A Secret with the key client-secret.
    existingSecret: ""
    # A ConfigMap with ca.crt, if the issuer's authority is private.
    caConfigMap: ""
  # An Ingress for the host of publicUrl.
  ingress:
    enabled: false
    className: ""
    annotations: {}
    # Default: the certificate of the Ingress controller.
    tlsSecret: ""
  # A Secret with tls.crt and tls.key, with which the console itself serves HTTPS.
  tlsSecret: ""
  # Further options of `holdfast console`, such as --session-minutes=60.
  extraArgs: []

# For tiered storage, backups and restores (docs/guide/s3.md).
s3:
  region: us-east-1
  # Default: Amazon S3.
  endpoint: ""
  # `environment` for existingSecret; `web-identity`, `container` or `instance` for a role.
  credentials: environment
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""

tieredStorage:
  enabled: false
  bucket: ""
  prefix: ""

backup:
  enabled: false
  schedule: "0 3 * * *"
  keep: 7
  # Backs up all the time. `every` and `keepFor` then replace `schedule` and `keep`.
  continuous: false
  every: 5s
  keepFor: 2d
  # Either s3://BUCKET/PREFIX or a PersistentVolumeClaim.
  url: ""
  existingClaim: ""

# With these, the pods restore a backup into their empty volumes instead of serving.
restore:
  # The backup's number.
  id: 0
  # Or a time that `holdfast backup list` shows, such as "2026-01-31T12:00:00.250Z".
  at: ""
  # Whether to accept a backup that lacks records or users. Without this, the pods' logs say what it lacks.
  allowIncomplete: false
  # Either s3://BUCKET/PREFIX or a PersistentVolumeClaim that all pods can mount at once.
  url: ""
  existingClaim: ""

# For the Prometheus Operator. With logins, the monitor sends the token in the generated Secret NAME-metrics.
metrics:
  podMonitor: { enabled: false }
  prometheusRule: { enabled: false }
  # The labels by which your Prometheus selects these two.
  labels: {}
  # Each cluster needs its own job. deploy/dashboard.json expects this one.
  job: holdfast

# The pause between two brokers of a rollout, in which clients find the restarted one.
minReadySeconds: 10
podDisruptionBudget:
  enabled: true
# `soft` prefers a machine for each broker, and `hard` requires it. `affinity` replaces this.
podAntiAffinityPreset: soft
affinity: {}
# Default: prefer an even spread over the zones.
topologySpreadConstraints: []
priorityClassName: ""
# These two also apply to the pods of the hook, the test, backups and the console.
podAnnotations: {}
podLabels: {}
# Further annotations for the hook's pod, such as `sidecar.istio.io/inject: "false"`.
hookPodAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Of the brokers and backups.
serviceAccount:
  annotations: {}

# The rest applies to all pods.
nodeSelector: {}
tolerations: []
# Leaves runAsUser, runAsGroup and fsGroup to OpenShift.
openshift: false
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
