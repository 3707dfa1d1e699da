{{- define "labels" }}app: {{ .Release.Name }}-{{ .Chart.Name }}{{ end }}
