{{- if gt (int .Values.members) 1 }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "banyan.name" . }}
  labels: {{- include "banyan.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "banyan.selector" . | nindent 6 }}
{{- end }}
