assume:
- request: {path: /ping, headers: {Authorization: Bearer hushSettingsHeader}}
