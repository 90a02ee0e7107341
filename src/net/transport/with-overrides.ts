/** A view of an object in which some members are replaced. The object itself stays as it is. */
export const withOverrides = <Target extends object>(original: Target, parts: Partial<Target>): Target =>
  new Proxy(original, { get: (_, name) => Reflect.get(Object.hasOwn(parts, name) ? parts : original, name) })
