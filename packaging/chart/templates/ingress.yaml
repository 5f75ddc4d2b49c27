{{- with .Values.ingress }}
{{- if .host }}
{{- /* The pods speak only TLS. A watch can be silent for long, and the node limits request bodies itself. */}}
{{- $nginx := dict
  "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS"
  "nginx.ingress.kubernetes.io/proxy-read-timeout" "604800"
  "nginx.ingress.kubernetes.io/proxy-body-size" "0" }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "banyan.name" $ }}
  labels: {{- include "banyan.labels" $ | nindent 4 }}
  annotations: {{- mergeOverwrite $nginx (.annotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote .host }}]
      {{- with .tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "banyan.name" $ }}
                port: {name: api}
{{- end }}
{{- end }}
