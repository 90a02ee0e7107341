import KeyvRedis from '@keyv/redis'
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import Keyv from 'keyv'
import * as vitest from 'vitest'

// The suite deletes several keys in one MULTI, which needs a database above 0.
const store = () => new KeyvRedis(`redis://${process.env.REDIS_ADDRESS}/1`)
keyvTestSuite(vitest, Keyv, store)
keyvIteratorTests(vitest, Keyv, store)
