/**
 * Joins the ES modules that esbuild makes with `splitting` into one script, in which each is a function that runs when it is first imported.
 *
 * esbuild can make one script by itself. But to run a module only when `import()` asks for it, it turns all constants and classes of that module into
 * variables that are assigned later. V8 then has to load and check them at each use (`docs/measured.md`, "Constants in the bundle").
 *
 * Imports become copies, so a chunk must not assign to one of its exports after it has run.
 */

/** The forms in which esbuild prints these statements. */
const IMPORT = /^import (?:([^;"]+) from )?("[^"]+");$/gm
const EXPORT = /^export \{([^}]*)\};$/m
const LATE_IMPORT = /\bimport\(("\.\/[^"]+")\)/g

/** In Node.js these globals are getters, which V8 would call at each use. */
const PRELUDE = `"use strict";
const { Buffer, performance, process } = globalThis;
const ranChunks = {};
const importChunk = (name) => ranChunks[name] ??= chunkBodies[name]();`

/** @param clause such as `a, { b as c }` or `* as d`. The default export of a CommonJS or built-in module is the module itself */
function importOf (clause: string | undefined, quotedName: string): string {
  const module = `${quotedName.startsWith('"./') ? 'importChunk' : 'require'}(${quotedName})`
  const targets = clause?.replace('* as ', '').replaceAll(' as ', ': ').match(/\{[^}]*\}|[\w$]+/g)
  return targets?.map((target) => `const ${target} = ${module};`).join(' ') ?? `${module};`
}

const bodyOf = (chunk: string): string => chunk
  .replace(IMPORT, (_, clause: string | undefined, quotedName: string) => importOf(clause, quotedName))
  .replace(LATE_IMPORT, 'Promise.resolve($1).then(importChunk)')
  .replace(EXPORT, (_, names: string) => `return {${names.replace(/([\w$]+) as ([\w$]+)/g, '$2: $1')}};`)

/**
 * @param chunks the text of each chunk, by the name under which others import it, such as `./program.js`
 * @returns the function expression that `src/bundle.ts` calls
 */
export function linkChunks (chunks: ReadonlyMap<string, string>, entry: string): string {
  const bodies = [...chunks].map(([name, text]) => `${JSON.stringify(name)}() {\n${bodyOf(text)}\nreturn {};\n}`)
  return `(function (require, module, moduleUrl) {\n${PRELUDE}\nconst chunkBodies = {\n${bodies.join(',\n')}\n};\nmodule.exports = importChunk(${JSON.stringify(entry)});\n})`
}
