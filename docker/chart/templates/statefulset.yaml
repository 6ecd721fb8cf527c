{{- include "pyralog.prepare" . -}}
{{- $name := include "pyralog.name" . -}}
{{- $pod := include "pyralog.brokerPod" . | fromYaml -}}
{{- with $pod.Error }}{{ fail . }}{{ end -}}
{{- $checksum := toJson $pod | sha256sum -}}
{{- $_ := set $pod.metadata.annotations "checksum/pod" $checksum -}}
{{- /* In maintenance the operator chooses the pods, and a rolling update would stop at the first unready one. */ -}}
{{- $rolls := and (not .Values.maintenance) (eq .Values.updateStrategy.type "RollingUpdate") -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ .Values.replicas }}
  # No pod becomes ready without a majority of the voters. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  {{- if not (kindIs "invalid" .Values.minReadySeconds) }}
  minReadySeconds: {{ .Values.minReadySeconds }}
  {{- else if eq .Values.derived.advertise "pod" }}
  # Java keeps a pod's old address for 30 s. The next broker must not hand its partitions to that pod any earlier.
  minReadySeconds: 45
  {{- end }}
  updateStrategy:
    {{- if $rolls }}
    type: RollingUpdate
    # Without a partition, the controller chooses the revision of a new pod by the status, which can be out of date.
    # It then starts the old revision again, and replaces the pod twice.
    rollingUpdate:
      partition: 0
    {{- else }}
    type: OnDelete
    {{- end }}
  selector:
    matchLabels: {{- include "pyralog.selector" . | nindent 6 }}
  template: {{- toYaml $pod | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
{{- if and $rolls (include "pyralog.checkRollout" (list . $checksum)) }}
---
# Replaces all pods together. To make room for this hook, Helm deletes the StatefulSet of the same name with its pods,
# and the upgrade then creates it again. The volumes stay. Unlike a Job, this needs no image and no permissions.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "pyralog.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  serviceName: {{ $name }}-headless
  replicas: 0
  selector:
    matchLabels: {{- include "pyralog.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "pyralog.labels" . | nindent 8 }}
    spec:
      {{- include "pyralog.podBasics" . | nindent 6 }}
      containers:
        - name: pyralog
          {{- include "pyralog.containerBasics" . | nindent 10 }}
{{- end }}
