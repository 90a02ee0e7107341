/** The SHA-1 sums of the scripts that the libraries send. `acceptance/` runs the libraries themselves. */
export const SUMS = {
  countHit: '895b92e1712734e1b464999be23953485475357b',
  readHits: '6aeb97ed6086dcdeafdc6fda3999a0d0e38ec96a',
  consumePoints: 'a1de965f42e177aa339706bd580f049065eca79a',
  lock: 'e5a322e2634ef59a516e8ea150cb085afafee684',
  extend: 'ce46f80993d5dac20dd066eb301a4e37994bdbed',
  release: '0f0f23b9048b36752b5be114f357ba083449f908',
  lockIn: '1b77b94aa78451d55dfa97e18819bfbfc596cb5b',
  extendIn: '820e9778d2b6733e9ed771e4be90ae73a95a6f3b',
  releaseIn: 'df51f6837dcfe303d334e6abea9aeae192bab216'
} as const
