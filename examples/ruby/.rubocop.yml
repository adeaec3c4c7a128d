AllCops:
  TargetRubyVersion: 3.1
  NewCops: disable
  SuggestExtensions: false
  Exclude: [generated/**/*]

# The worker is an example that reads from top to bottom, with one loop. These rules would split it.
Layout/EmptyLineAfterGuardClause: { Enabled: false }
Metrics: { Enabled: false }
Style/AccessModifierDeclarations: { Enabled: false }
Style/FrozenStringLiteralComment: { Enabled: false }
Style/ParallelAssignment: { Enabled: false }

# Each task needs a result, whatever its handler raises.
Lint/RescueException: { Enabled: false }

# The driver's name has the form of the other files in its folder.
Naming/FileName: { Enabled: false }
