export default ({ mode }) => ({
  build: { ssr: 'main.mjs', commonjsOptions: { include: [/\.cjs$/] } },
  ssr: { noExternal: true, external: mode === 'external' ? ['gokeydb'] : [] }
})
