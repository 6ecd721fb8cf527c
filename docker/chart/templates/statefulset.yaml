{{- include "pyralog.validate" . -}}
{{- $name := include "pyralog.name" . -}}
{{- $secretKeys := keys .Values.secretConfig | sortAlpha -}}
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
  updateStrategy:
    {{- if .Values.maintenance }}
    # In maintenance the operator chooses the pods, and a rolling update would stop at the first unready one.
    type: OnDelete
    {{- else }}
    type: RollingUpdate
    # Without a partition, the controller chooses the revision of a new pod by the status, which can be out of date.
    # It then starts the old revision again, and replaces the pod twice.
    rollingUpdate:
      partition: 0
    {{- end }}
  selector:
    matchLabels: {{- include "pyralog.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "pyralog.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if .Values.maintenance }}
      # As process 1, sleep ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      {{- end }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "pyralog.selector" . | nindent 20 }}
        {{- end }}
      containers:
        - name: pyralog
          image: {{ .Values.image | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          {{- else }}
          command: [/entrypoint.sh, /usr/local/bin/pyralog, start]
          args:
            {{- range $key, $value := include "pyralog.ownSettings" . | fromYaml }}
            - {{ printf "--override=%s=%s" $key $value | quote }}
            {{- end }}
            {{- range $key, $value := .Values.config }}
            {{- /* Kubernetes reads $$ as $, and expands nothing after it. */}}
            - {{ printf "--override=%s=%s" $key (include "pyralog.text" $value) | replace "$" "$$" | quote }}
            {{- end }}
            {{- range $index, $key := $secretKeys }}
            - {{ printf "--override=%s=${env:SECRET_%d}" $key $index | quote }}
            {{- end }}
            {{- if .Values.seeds }}
            - --seed=/etc/pyralog/seeds/seeds.jsonl
            {{- end }}
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: FOUNDING_NODES
              valueFrom:
                configMapKeyRef: { name: {{ $name }}-founding, key: nodes }
            {{- with include "pyralog.memoryResource" . }}
            - name: MEMORY_BYTES
              valueFrom:
                resourceFieldRef: { resource: {{ . }}, divisor: "1" }
            {{- end }}
            - name: PYRALOG_BOOTSTRAP
              value: $(POD_NAME).{{ include "pyralog.domain" . }}:{{ .Values.ports.client }}
            {{- range $index, $key := $secretKeys }}
            - name: SECRET_{{ $index }}
              valueFrom:
                secretKeyRef: {{- get $.Values.secretConfig $key | toYaml | nindent 18 }}
            {{- end }}
          ports:
            {{- range $port, $number := .Values.ports }}
            - name: {{ $port }}
              containerPort: {{ $number }}
            {{- end }}
          {{- $scheme := ternary ", scheme: HTTPS" "" (eq (toString (get .Values.config "admin.security.protocol")) "SSL") }}
          {{- if not .Values.maintenance }}
          startupProbe:
            httpGet: { path: /livez, port: admin{{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: admin{{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          readinessProbe:
            httpGet: { path: /syncz, port: admin{{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/kafka/data
            {{- if .Values.backupClaim }}
            - name: backups
              mountPath: /backups
            {{- end }}
            {{- if .Values.seeds }}
            - name: seeds
              mountPath: /etc/pyralog/seeds
              readOnly: true
            {{- end }}
            {{- range $index, $secret := .Values.secretMounts }}
            - name: secret-{{ $index }}
              mountPath: /etc/pyralog/secrets/{{ $secret }}
              readOnly: true
            {{- end }}
      {{- if or .Values.seeds .Values.secretMounts .Values.backupClaim }}
      volumes:
        {{- with .Values.backupClaim }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ . | quote }}
        {{- end }}
        {{- if .Values.seeds }}
        - name: seeds
          configMap:
            name: {{ $name }}-seeds
        {{- end }}
        {{- range $index, $secret := .Values.secretMounts }}
        - name: secret-{{ $index }}
          secret:
            secretName: {{ $secret | quote }}
        {{- end }}
      {{- end }}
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
