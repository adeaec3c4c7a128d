packages:
  - packages/*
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
