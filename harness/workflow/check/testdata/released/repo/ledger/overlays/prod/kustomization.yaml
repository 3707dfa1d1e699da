namespace: ledger-prod
resources: [../../base]
