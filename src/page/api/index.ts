/** How views talk to the node. */
export { readEvents, type ServerEvent } from './events.js'
export { type Action, type Loaded, pause, useAction, useJson, useWhileVisible } from './hooks.js'
export { type Live, live } from './live.js'
export { hashFor, useLocation } from './location.js'
export { ApiError, asApiError, request, requestJson, type RequestOptions } from './requests.js'
export { Store, useStore } from './store.js'
