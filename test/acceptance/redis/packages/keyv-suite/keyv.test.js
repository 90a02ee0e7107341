import KeyvRedis from '@keyv/redis'
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import Keyv from 'keyv'
import * as vitest from 'vitest'

const store = () => new KeyvRedis(`redis://${process.env.REDIS_ADDRESS}`)
keyvTestSuite(vitest, Keyv, store)
keyvIteratorTests(vitest, Keyv, store)
