# Number of nodes. Before lowering it, run `cairn leave` in the pods with the highest numbers.
nodes: 3
# Copies of each block. Used only when the network is created.
copies: 3

image:
  # No image is published. Build container/Containerfile and push it to a registry that the cluster can reach.
  repository: cairn
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Lets pod 0 create the network while the invite Secret does not exist and no other pod runs a node.
createNetwork: true
invite:
  # The Secret whose key `invite` holds the output of `cairn invite --expires never`. Default: NAME-invite.
  secretName: ""
  # If set, the chart creates that Secret. Otherwise create it yourself. An invite can contain commas, at which
  # --set splits its value, so use --set-file invite.value=FILE.
  value: ""

storage:
  # Size of each node's volume, in Gi or Ti.
  size: 100Gi
  # Default: the cluster's default class.
  className: ""
  # Space that a node may use, such as 180GB. Default: 85% of `size`. Set it after expanding the volumes.
  capacity: ""

s3:
  enabled: true
  # Host names by which clients reach S3, in addition to those of the Service.
  domains: []
  serviceType: ClusterIP

tls:
  # A Secret of type kubernetes.io/tls for S3 and the HTTP API. Traffic between nodes is always encrypted.
  secretName: ""

# required: one pod per machine, so that a machine holds one copy. preferred: allows a smaller cluster.
antiAffinity: required
clusterDomain: cluster.local
# Time allowed for waiting for the invite, or for rebuilding an index, before the container is restarted.
startupSeconds: 3600

resources:
  requests: { cpu: 250m, memory: 512Mi }
# Further flags of `cairn start`.
extraArgs: []
podAnnotations: {}
nodeSelector: {}
tolerations: []
