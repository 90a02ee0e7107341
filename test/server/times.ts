/** Builds an array of `count` items by calling `make` with each index. */
export const times = <Item>(count: number, make: (at: number) => Item): Item[] =>
  Array.from({ length: count }, (_, at) => make(at))
