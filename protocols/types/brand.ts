/**
 * A string or number with a type of its own. The compiler reports an error where, for example, a term is passed as a
 * log index.
 */
export type Brand<Base, Name extends string> = Base & { readonly __brand: Name }
