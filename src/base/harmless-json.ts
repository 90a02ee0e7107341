/** Control characters, line separators, and the invisible characters that change the direction of text. */
const UNSAFE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu

const escapeOf = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`

/**
 * JSON that a terminal only shows. `JSON.stringify` alone leaves the control characters from U+007F on as they are, and
 * some terminals obey them.
 */
export const harmlessJson = (value: unknown): string => JSON.stringify(value).replace(UNSAFE, escapeOf)
