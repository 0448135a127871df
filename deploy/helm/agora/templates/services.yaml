apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "agora.labels" . }}
spec:
  selector: {{ include "agora.labels" . }}
  ports:
    - { name: https, port: 443, targetPort: https, appProtocol: https }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{ include "agora.labels" . }}
spec:
  clusterIP: None
  # A node is ready only after it has found the others.
  publishNotReadyAddresses: true
  selector: {{ include "agora.labels" . }}
  ports:
    - { name: https, port: 8081 }
    - { name: peer, port: 7401 }
