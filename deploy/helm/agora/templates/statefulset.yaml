apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "agora.labels" . }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ len .Values.nodeIds }}
  # No pod is ready without a majority. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # No updateStrategy: `helm rollback` would undo the OnDelete that docs/kubernetes.md sets before it.
  minReadySeconds: 10
  selector:
    matchLabels: {{ include "agora.labels" . }}
  template:
    metadata:
      labels: {{ include "agora.labels" . }}
      annotations:
        # Without nodeIds: the other pods must keep running while one is replaced.
        checksum/config: {{ toJson .Values.config | sha256sum | quote }}
        {{- range $name, $value := .Values.podAnnotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add 30 (div (int .Values.config.http.stop_delay_ms) 1000) }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- with .Values.topologyKey }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ . }}
              labelSelector:
                matchLabels: {{ include "agora.labels" $ }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: agora
          image: "{{ required "set image.repository to your build of deploy/Dockerfile" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          {{- if .Values.stopped }}
          command: [sleep, infinity]
          {{- else }}
          args: [start, --config, "/etc/agora/$(POD_NAME).toml"]
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: AGORA_CONFIG, value: "/etc/agora/$(POD_NAME).toml" }
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports:
            - { name: https, containerPort: 8081 }
            - { name: peer, containerPort: 7401 }
          {{- if not .Values.stopped }}
          startupProbe:
            httpGet: { path: /livez, port: https, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: https, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          {{- end }}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/agora, readOnly: true }
            - { name: keys, mountPath: /etc/agora-keys, readOnly: true }
            - { name: data, mountPath: /var/lib/agora }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: {{ .Release.Name }} } }
        # 288 is the mode 0440.
        - { name: keys, secret: { secretName: {{ quote .Values.secretName }}, defaultMode: 288 } }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.storage.size }} }
