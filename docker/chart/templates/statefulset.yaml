{{- include "pyralog.prepare" . -}}
{{- $name := include "pyralog.name" . -}}
{{- $derived := .Values.derived -}}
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
  {{- if not (kindIs "invalid" $derived.minReadySeconds) }}
  minReadySeconds: {{ $derived.minReadySeconds }}
  {{- end }}
  updateStrategy:
    {{- if $derived.rolls }}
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
  template: {{- toYaml $derived.pod | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
