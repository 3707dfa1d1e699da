kind: hushValuesAbove
replicas: 1
# hushValuesComment
password: hushValuesBelow
