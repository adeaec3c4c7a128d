packages:
  - packages/*
# The tests and scripts import our packages. The top package.json can't name them: npm reads that
# file when it installs from git, and does not know `workspace:`.
packageExtensions:
  seriatim:
    dependencies:
      "@seriatim/broker": workspace:*
      "@seriatim/bytes": workspace:*
      "@seriatim/cli": workspace:*
      "@seriatim/client": workspace:*
      "@seriatim/multiraft": workspace:*
      "@seriatim/opentelemetry": workspace:*
      "@seriatim/protocol": workspace:*
      "@seriatim/raft": workspace:*
      "@seriatim/sqs": workspace:*
      "@seriatim/storage": workspace:*
      "@seriatim/testing": workspace:*
      "@seriatim/testkit": workspace:*
      "@seriatim/work": workspace:*
# Their binaries are shipped inside the packages: no install script is needed.
ignoredBuiltDependencies:
  - classic-level
  - esbuild
  - msgpackr-extract
  - protobufjs
# An install writes nothing outside the clone.
storeDir: .npm-cache/pnpm/store
cacheDir: .npm-cache/pnpm/cache
stateDir: .npm-cache/pnpm/state
# pnpm rebuilds a node_modules that came from another store, and must not wait for an answer.
confirmModulesPurge: false
