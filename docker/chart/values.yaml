# docs/operate/kubernetes.md explains these values.

# Built from this repository, and pushed to a registry that the cluster can reach.
image: pyralog
imagePullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 3
# The first pods vote on metadata; keep their number when you scale. null: 3, or 1 if you install fewer pods.
voters: null
# Whether pods may found a cluster when all of them are empty. null: until an upgrade finds that the cluster has run.
founding: null
# Pods that are created while this is true mount their volumes and run no broker, for commands such as `cluster recover`.
maintenance: false

restarts:
  # How long a deleted pod keeps running while the cluster needs its broker. 0 turns the wait off.
  maxWaitSeconds: 300
  # Lets `helm upgrade` proceed, and deleted pods stop, although that will interrupt writes.
  force: false
updateStrategy:
  # With OnDelete, an upgrade restarts nothing, and you delete the pods yourself.
  type: RollingUpdate
# The pause between the pods of a rolling update. null: 45 if brokers advertise the names of their pods, otherwise 0.
minReadySeconds: null

# Broker settings, as in a properties file. Without `cluster.id`, the id derives from the release's name and namespace.
config: {}
# Broker settings whose values are in Secrets, such as `admin.token: { name: pyralog-admin, key: token }`.
secretConfig: {}
# Names of Secrets to mount at /etc/pyralog/secrets/NAME, for certificates.
secretMounts: []

# Of each listener without a protocol of its own: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.
securityProtocol: PLAINTEXT
listeners:
  client:
    protocol: ""
    # `service`: a Service for each broker, whose address never changes. `pod`: the pod's name in the headless Service.
    # Empty: `pod` with TLS, because the certificate may lack the names of the Services, and otherwise `service`.
    advertise: ""
  # Carries all traffic between brokers. It is weaker than the client listener only if you name its protocol here.
  controller:
    protocol: ""
  # A port outside Kubernetes lacks TLS, or is weaker than the client listener, only if you name its protocol here.
  external:
    protocol: ""

tls:
  # A Secret with tls.crt and tls.key. Brokers follow its renewals.
  secretName: ""
  # The key of the trusted authorities in that Secret. Empty: the public authorities.
  caKey: ca.crt

sasl:
  # A Secret with the passwords `broker` and `admin`, the `token` of the admin port, and a password for each user.
  existingSecret: ""
  # SCRAM users, such as `{ name: checkout, acls: [{ producer: true, topic: orders }] }`.
  users: []
  # Annotations for the pod of the Job that adds these users, for example to keep a service mesh out of it.
  # The Job also gets the brokers' labels and `affinity.nodeAffinity`.
  jobAnnotations: {}
  # Whether the users of existingSecret need ACLs. With false, everyone who can log in may do everything. null: true.
  # Without existingSecret, turn ACLs on with authorizer.class.name and super.users in `config`.
  authorizer: null

# A listener for clients outside the Kubernetes cluster.
external:
  enabled: false
  # NodePort, LoadBalancer, or localhost for `kubectl port-forward`.
  type: NodePort
  # The host of each broker, or one for all. Empty: the address of its node or load balancer.
  addresses: []
  # In place of addresses, each broker advertises POD.DOMAIN.
  domain: ""
  # The port of each broker. Empty: 31090, 31091 and so on for NodePort; 9094, 9095 and so on for localhost; otherwise 9094.
  advertisedPorts: []
  # These two apply to each broker's Service.
  annotations: {}
  loadBalancerSourceRanges: []

networkPolicy:
  # Lets only the brokers reach the controller port.
  enabled: false
  # The peers that may reach the client port and the HTTP ports, as in the `from` of a NetworkPolicy. Empty: all.
  from: []

# Topics, records and group offsets for a new cluster: the lines of a seed file, as a list.
seeds: []

storage:
  size: 10Gi
  # Empty: the default class.
  className: ""
# An existing ReadWriteMany claim, which all pods mount at /backups.
backupClaim: ""
# The volume at /tmp, where commands such as a backup to a bucket keep their files. Empty: an emptyDir.
scratchVolume: {}

ports:
  client: 9092
  controller: 9093
  admin: 9644
  # external: 9094
  # Setting these turns on the schema registry and the HTTP API.
  # registry: 8081
  # rest: 8082
clusterDomain: cluster.local

# A broker plans for its memory limit, or else for the whole node. total.memory.bytes in `config` overrides both.
resources:
  requests:
    cpu: 250m
    memory: 512Mi

monitoring:
  # Installs a ServiceMonitor, which needs the Prometheus Operator.
  enabled: false
  scrapeInterval: 30s
  # For an admin port with HTTPS.
  tlsConfig: {}
  # Installs alerts.yaml as a PrometheusRule, which needs the Prometheus Operator.
  alerts: false
  # The labels by which your Prometheus selects its monitors and rules.
  labels: {}

rackAwareness:
  # Sets broker.rack to this label of the pod's node. The chart adds a ClusterRole that may read nodes.
  enabled: false
  nodeLabel: topology.kubernetes.io/zone

serviceAccount:
  # null: only if the pods must look up their rack or load balancer, and no name is set.
  create: null
  # The value serviceAccountName means the same.
  name: ""
  annotations: {}

# The `env` and `envFrom` of the broker's container. The value extraEnv means the same as extraEnvVars.
extraEnvVars: []
extraEnvFrom: []
commonLabels: {}
podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
priorityClassName: ""
# A constraint without a labelSelector applies to the pods of this release.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
# Empty: the pods prefer different nodes.
affinity: {}
