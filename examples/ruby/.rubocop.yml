AllCops:
  TargetRubyVersion: 3.1
  NewCops: disable
  SuggestExtensions: false
  Exclude: [generated/**/*]

# The worker has at most 60 lines. These rules would only add lines, or split its one loop.
Layout/EmptyLineAfterGuardClause: { Enabled: false }
Metrics: { Enabled: false }
Style/AccessModifierDeclarations: { Enabled: false }
Style/FrozenStringLiteralComment: { Enabled: false }
Style/ParallelAssignment: { Enabled: false }

# Each task needs a result, whatever its handler raises.
Lint/RescueException: { Enabled: false }

# The driver's name has the form of the other files in its folder.
Naming/FileName: { Enabled: false }
