# Three nodes with a disk each: kubectl apply -f deploy/kubernetes.yaml
# Clients in the cluster use http://reknit:8080. First replace both secrets: `openssl rand -hex 32` makes a cluster secret,
# and `reknit token NAME --scopes admin` the line of a token. A node refuses to start with the placeholders.
# Redis clients use reknit:6379 as their Sentinel, with the master `mymaster` and a token as both passwords.
apiVersion: v1
kind: Secret
metadata: { name: reknit }
stringData:
  cluster-secret: REPLACE-THIS-WITH-A-LONG-RANDOM-TEXT
  tokens: |
    # name scopes hash [prefix], from `reknit token NAME`
---
# The address of each node for the others: reknit-0.reknit-nodes, and so on.
apiVersion: v1
kind: Service
metadata: { name: reknit-nodes }
spec:
  clusterIP: None
  # A node has to find the others before it is ready.
  publishNotReadyAddresses: true
  selector: { app: reknit }
  ports: [{ name: http, port: 8080 }, { name: redis, port: 6379 }]
---
apiVersion: v1
kind: Service
metadata: { name: reknit }
spec:
  selector: { app: reknit }
  ports: [{ name: http, port: 8080 }, { name: redis, port: 6379 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: reknit }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: reknit } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: reknit }
spec:
  serviceName: reknit-nodes
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: reknit } }
  template:
    metadata: { labels: { app: reknit } }
    spec:
      terminationGracePeriodSeconds: 30
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: reknit
          # The image from deploy/Dockerfile. Load it into the cluster, or push it and name your registry here.
          image: reknit
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          ports: [{ name: http, containerPort: 8080 }, { name: redis, containerPort: 6379 }]
          env:
            # A pod keeps its name and its disk, so the node keeps its id.
            - { name: REKNIT_NODE_ID, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: REKNIT_ADVERTISE_ADDRESS, value: "$(REKNIT_NODE_ID).reknit-nodes:8080" }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: REKNIT_REDIS_PORT, value: "6379" }
            - { name: REKNIT_REDIS_ADVERTISE_ADDRESS, value: "$(REKNIT_NODE_ID).reknit-nodes.$(NAMESPACE).svc:6379" }
            - { name: REKNIT_SEED_NODES, value: "reknit-0.reknit-nodes:8080,reknit-1.reknit-nodes:8080,reknit-2.reknit-nodes:8080" }
            - { name: REKNIT_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: reknit, key: cluster-secret } } }
            - { name: REKNIT_TOKENS_FILE, value: /etc/reknit/tokens }
            - { name: REKNIT_LOG_FORMAT, value: json }
          livenessProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 5 }
          resources: { requests: { cpu: 100m, memory: 256Mi } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secrets, mountPath: /etc/reknit, readOnly: true }
      volumes:
        - { name: secrets, secret: { secretName: reknit, items: [{ key: tokens, path: tokens }] } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
