{{- if .Values.invite.value }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cairn.inviteSecret" . | quote }}
  labels: {{- include "cairn.labels" . | nindent 4 }}
  annotations:
    # It must last as long as the volumes, because it keeps pod 0 from creating a second network.
    helm.sh/resource-policy: keep
type: Opaque
data:
  invite: {{ .Values.invite.value | b64enc | quote }}
{{- end }}
