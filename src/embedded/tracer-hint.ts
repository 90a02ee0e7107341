// File tracers follow these imports, which never run, and bundlers must not. For bundlers, `imports` in package.json
// makes the first one empty. Some tracers have their conditions too, but evaluate the variable of the second.
if ((globalThis as { GOKEYDB_NEVER_SET?: true }).GOKEYDB_NEVER_SET) {
  // oxlint-disable-next-line typescript/no-unnecessary-type-assertion -- only the built package can resolve it
  void import('#traced-files' as string)
  const tracedFiles = '../traced-files.js'
  void import(/* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ tracedFiles)
}
