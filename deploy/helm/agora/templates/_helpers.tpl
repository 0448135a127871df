{{/* Without a version, because selectors cannot be changed. */}}
{{- define "agora.labels" -}}
{ app.kubernetes.io/name: agora, app.kubernetes.io/instance: {{ quote .Release.Name }} }
{{- end }}

{{/* A value in TOML. toToml would write the integers of a values file as floats. */}}
{{- define "agora.value" -}}
{{- if kindIs "map" . -}}
{ {{ range $source, $from := . }}{{ $source }} = {{ toJson $from }}{{ end }} }
{{- else -}}
{{ toJson . }}
{{- end }}
{{- end }}
