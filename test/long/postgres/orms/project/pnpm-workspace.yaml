# A workspace of its own, so that the main install stays small.
packages: []
# The binary of esbuild is shipped inside its package.
ignoredBuiltDependencies:
  - esbuild
storeDir: ../../../../../.npm-cache/pnpm/store
cacheDir: ../../../../../.npm-cache/pnpm/cache
stateDir: ../../../../../.npm-cache/pnpm/state
confirmModulesPurge: false
