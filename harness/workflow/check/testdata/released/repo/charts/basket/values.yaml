steps:
- setWeight: 5
- setWeight: 100
