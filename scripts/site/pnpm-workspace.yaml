# A workspace of its own. TypeDoc also needs an older TypeScript than the packages use.
packages: []
ignoredBuiltDependencies:
  - esbuild
storeDir: ../../.npm-cache/pnpm/store
cacheDir: ../../.npm-cache/pnpm/cache
stateDir: ../../.npm-cache/pnpm/state
confirmModulesPurge: false
