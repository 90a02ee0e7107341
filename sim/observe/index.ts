/** Observes a simulated cluster from outside: reports events on its nodes ("facts") and violated invariants. */
export { describeFrame, describeMessages } from './describe-frame.js'
export type { Fact, Violation } from './facts.js'
export { ClusterObserver } from './observer.js'
export { logRecordSpan } from './record-scan.js'
