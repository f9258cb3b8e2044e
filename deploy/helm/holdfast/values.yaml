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
  # To remove one, also run `holdfast user delete`.
  users: []
  # A Secret with the keys admin-password, broker-password and USER-password. Default: NAME-auth is generated.
  # Passwords consist of printable ASCII characters, without spaces, double quotes and backslashes.
  # After changing one, restart the StatefulSet. After changing broker-password, delete all its pods at once.
  existingSecret: ""

tls:
  # Without TLS, records and PLAIN passwords cross the network unencrypted.
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt. Default: NAME-tls is generated.
  existingSecret: ""

# Kubernetes does not let these change. To enlarge a volume, edit its PersistentVolumeClaim.
persistence:
  size: 8Gi
  # Default: the cluster's default class.
  storageClass: ""

# A broker divides its memory limit among its heap and buffers: see Memory in docs/guide/operations.md.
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
  annotations: {}

# The schema registry, on port 8081 of the Service NAME, with the brokers' TLS and logins.
schemaRegistry:
  enabled: false

# The console acts as admin. Its log has the URL with its token.
console:
  enabled: false
  readOnly: false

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
  # Either s3://BUCKET/PREFIX or a PersistentVolumeClaim.
  url: ""
  existingClaim: ""

# With these, the pods restore a backup into their empty volumes instead of serving.
restore:
  # The backup's number.
  id: 0
  # Either s3://BUCKET/PREFIX or a PersistentVolumeClaim that all pods can mount at once.
  url: ""
  existingClaim: ""

# For the Prometheus Operator.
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
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Of the brokers and backups.
serviceAccount:
  annotations: {}

# The rest applies to all pods.
nodeSelector: {}
tolerations: []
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
