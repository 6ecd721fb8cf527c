# docs/operate/kubernetes.md explains these values.

# Built from this repository, and pushed to a registry that the cluster can reach.
image: pyralog
imagePullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 3
# The first pods vote on metadata. At most `replicas`; keep it when you scale.
voters: 3
# Whether pods may found a cluster when all of them are empty. null: from `helm install` until the first upgrade.
founding: null
# Pods that are created while this is true mount their volumes and run no broker, for commands such as `cluster recover`.
maintenance: false

# Broker settings, as in a properties file.
config: {}
# Broker settings whose values are in Secrets, such as `admin.token: { name: pyralog-admin, key: token }`.
secretConfig: {}
# Names of Secrets to mount at /etc/pyralog/secrets/NAME, for certificates.
secretMounts: []
# Of both listeners: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.
securityProtocol: PLAINTEXT

# Topics, records and group offsets for a new cluster: the lines of a seed file, as a list.
seeds: []

storage:
  size: 10Gi
  # Empty: the default class.
  className: ""
# An existing ReadWriteMany claim, which all pods mount at /backups.
backupClaim: ""

ports:
  client: 9092
  controller: 9093
  admin: 9644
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
  # Installs alerts.yaml as a PrometheusRule, which needs the Prometheus Operator.
  alerts: false
  # The labels by which your Prometheus selects its rules.
  labels: {}

podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
nodeSelector: {}
tolerations: []
# Empty: the pods prefer different nodes.
affinity: {}
