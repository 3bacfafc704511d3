# A campaign as an Indexed Job: each index is a shard. Needs Kubernetes 1.29 for the limit per index.
#
#   kubectl apply -f deploy/kubernetes/fuzz.yaml
#   kubectl wait --for=condition=complete --timeout=4h job/mesh-fuzz || kubectl describe job/mesh-fuzz
#   kubectl apply -f deploy/kubernetes/merge.yaml
#   kubectl logs --follow --pod-running-timeout=10m job/mesh-merge
#   kubectl wait --for=condition=complete job/mesh-merge    # fails unless the campaign has passed
#
# To change: the image, the storage class, `completions`, `parallelism` and MESH_SHARDS (all three alike, or fewer at a time),
# and the arguments of mesh fuzz. The volume is shared by all pods: the access mode must be ReadWriteMany unless they run on
# one machine.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: mesh-fuzz
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 5Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: mesh-fuzz
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 8
  # A shard whose pod was killed is tried again and goes on where its record ends; other shards have tries of their own.
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      # An eviction is nobody's fault and costs no try.
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
      # A wrong argument (2) or a run that is not deterministic (4) would be so again.
      - action: FailIndex
        onExitCodes:
          containerName: mesh
          operator: In
          values: [2, 4]
  template:
    metadata:
      labels:
        app: mesh-fuzz
    spec:
      restartPolicy: Never
      # mesh finishes its report when it is asked to end.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
      containers:
        - name: mesh
          image: YOUR_REGISTRY/mesh:1
          env:
            # JOB_COMPLETION_INDEX is set by Kubernetes; it does not say how many there are.
            - name: MESH_SHARDS
              value: "8"
          command: ["/bin/sh", "-c"]
          args:
            # Statuses 1 and 3 are verdicts, which the record holds and the merge reports: the shard has done its work.
            # A shard that was asked to end early has not; it fails and is tried again.
            - |
              out="/out/shard-$JOB_COMPLETION_INDEX"
              mesh fuzz --profile all --seeds 1+1000000 --shard auto --out "$out" --resume &
              process=$!
              trap 'kill -INT $process' TERM INT
              wait $process; status=$?
              while kill -0 $process 2>/dev/null; do wait $process; status=$?; done
              [ $status -le 1 ] || [ $status -eq 3 ] || exit $status
              grep -q '"is_complete" : true' "$out/campaign.json" || exit 3
          resources:
            requests:
              cpu: "2"
              memory: 1Gi
            limits:
              memory: 4Gi
          volumeMounts:
            - name: out
              mountPath: /out
      volumes:
        - name: out
          persistentVolumeClaim:
            claimName: mesh-fuzz
