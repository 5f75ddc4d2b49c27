apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "banyan.name" . }}
  labels: {{- include "banyan.labels" . | nindent 4 }}
data:
  node.yaml: |
    {{- include "banyan.config" . | nindent 4 }}
