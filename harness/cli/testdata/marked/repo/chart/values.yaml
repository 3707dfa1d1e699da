user: hushDefaultAbove
replicas: 1
password: hushDefaultBelow
