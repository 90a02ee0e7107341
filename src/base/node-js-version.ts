/** The oldest supported major version of Node.js, as in `engines` of package.json. */
export const NODE_JS_MIN = 26
