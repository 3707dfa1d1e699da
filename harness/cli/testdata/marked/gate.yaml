apiVersion: reckon/v1
kind: Drill
metadata: {name: marked}
spec:
  scenarios:
  - name: rollout
    params: {rollout: repo/plain#shop/pay, script: [update]}
