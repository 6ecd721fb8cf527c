# Gives each pod a DNS name, also before it is ready: brokers must reach each other to become so.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "pyralog.name" . }}-headless
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "pyralog.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := .Values.ports }}
    - name: {{ $port }}
      port: {{ $number }}
    {{- end }}
---
# The bootstrap address of clients, and the HTTP ports, which any broker can serve.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "pyralog.name" . }}
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  selector: {{- include "pyralog.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := pick .Values.ports "client" "registry" "rest" }}
    - name: {{ $port }}
      port: {{ $number }}
    {{- end }}
