export default { output: 'standalone', serverExternalPackages: process.env.BUNDLED ? [] : ['gokeydb'] }
