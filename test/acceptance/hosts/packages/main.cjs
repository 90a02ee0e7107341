require('./probe.cjs')(require('gokeydb')).catch(String).then(console.log)
