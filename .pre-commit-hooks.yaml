# https://pre-commit.com; docs/ci.md says how to use it.
- id: reckon-check
  name: Rollouts that a rollback, an abort or an update would hurt
  entry: reckon check
  language: system
  args: [., --against, HEAD]
  files: \.(ya?ml|json|tpl)$
  pass_filenames: false
