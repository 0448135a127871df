# A shop under Argo CD. See docs/kubernetes.md#argo-cd.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  # No finalizer, so deleting this object leaves the shop running.
  name: shop
  namespace: argocd
spec:
  project: default
  destination: { server: https://kubernetes.default.svc, namespace: shop }
  source:
    repoURL: https://git.example/agora.git
    targetRevision: v0.10.0
    path: deploy/helm/agora
    helm:
      releaseName: shop
      valuesObject:
        # Required: `openssl rand -hex 16`, once for the life of the shop.
        lineage: ""
        image: { repository: registry.example/agora }
        upgrade: { trial: true }
        # Enable them only when no pod of the chart 0.8 is left: the Service would not select it.
        readers: { enabled: false }
  syncPolicy:
    automated: { prune: true, selfHeal: true }
    # By default, a release that has gone back would be tried on buyers five more times.
    retry: { limit: 0 }
    # The former pods may need what the new chart no longer has.
    syncOptions: [PruneLast=true]
