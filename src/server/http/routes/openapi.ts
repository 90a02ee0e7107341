import * as v from 'valibot'
import { openApiDocument } from '../declaration/openapi.js'
import { type Route, route } from '../declaration/route.js'
import { mapOf } from '../declaration/schemas.js'
import { readJsonHeaders } from '../reply.js'

let document: Buffer | undefined

/** The document is written at the first request, so that a node's start does not wait for it. */
export const openApiRoutes = (allRoutes: () => readonly Route[]): Route[] => [
  route({
    id: 'openapi',
    method: 'GET',
    path: '/openapi.json',
    need: 'nothing',
    summary: 'This document',
    answers: { 200: mapOf(v.unknown()) },
    handle(exchange) {
      document ??= Buffer.from(JSON.stringify(openApiDocument(allRoutes())))
      exchange.succeedForAnyone(document, readJsonHeaders)
    }
  })
]
