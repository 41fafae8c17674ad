apiVersion: v1
kind: Service
metadata:
  name: {{ include "cairn.name" . }}-nodes
  labels: {{- include "cairn.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {{- include "cairn.selector" . | nindent 4 }}
  ports:
    - { name: nodes, port: 4001, targetPort: nodes }
    - { name: blocks, port: 4002, targetPort: blocks }
    - { name: api, port: 7401, targetPort: api }
{{- if .Values.s3.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cairn.name" . }}
  labels: {{- include "cairn.labels" . | nindent 4 }}
spec:
  type: {{ .Values.s3.serviceType }}
  selector: {{- include "cairn.selector" . | nindent 4 }}
  ports:
    - { name: s3, port: 7480, targetPort: s3 }
{{- end }}
