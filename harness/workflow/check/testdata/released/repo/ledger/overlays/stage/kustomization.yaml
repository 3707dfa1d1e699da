namespace: ledger-stage
resources: [../../base]
