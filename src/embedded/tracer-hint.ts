// File tracers follow these imports, which never run, and bundlers must not. For bundlers, `imports` in package.json
// makes the first one empty. Some tracers have their conditions too, but evaluate the variable of the second.
if ((globalThis as { GOKEYDB_NEVER_SET?: true }).GOKEYDB_NEVER_SET) {
  void import('#traced-files' as string)
  const tracedFiles = '../traced-files.js'
  void import(/* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ tracedFiles)
}
