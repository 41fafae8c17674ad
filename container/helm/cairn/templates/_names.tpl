{{/* A pod's name is its node's name, which has at most 40 characters. */}}
{{- define "cairn.name" -}}
{{- $name := ternary .Release.Name (printf "%s-cairn" .Release.Name) (contains "cairn" .Release.Name) -}}
{{- if gt (len $name) 36 -}}
{{- fail (printf "the name %s has more than 36 characters: choose a shorter release name" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* The domain below which each pod has its DNS name. A node advertises at most 84 characters. */}}
{{- define "cairn.domain" -}}
{{- $name := include "cairn.name" . -}}
{{- $domain := printf "%s-nodes.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain -}}
{{- if gt (len (printf "%s-999.%s" $name $domain)) 84 -}}
{{- fail (printf "pod names below %s exceed 84 characters: choose a shorter release name or namespace" $domain) -}}
{{- end -}}
{{- $domain -}}
{{- end -}}

{{- define "cairn.inviteSecret" -}}
{{- .Values.invite.secretName | default (printf "%s-invite" (include "cairn.name" .)) -}}
{{- end -}}

{{/* The rest of the volume is left to the file system and to compaction. */}}
{{- define "cairn.capacity" -}}
{{- $size := .Values.storage.size -}}
{{- $mebibytes := mul (regexFind "^[0-9]+" $size) (ternary 1048576 1024 (hasSuffix "Ti" $size)) -}}
{{- .Values.storage.capacity | default (printf "%dMiB" (div (mul $mebibytes 85) 100)) -}}
{{- end -}}

{{- define "cairn.selector" -}}
app.kubernetes.io/name: cairn
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "cairn.labels" -}}
{{ include "cairn.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}
