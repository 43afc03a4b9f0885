/** Returns a proxy of the object with some of its methods overridden. */
export const withMethods = <T extends object>(object: T, own: Partial<T>): T =>
  new Proxy(object, {
    get: (target, name) => {
      const replaced: unknown = Reflect.get(own, name)
      if (replaced !== undefined) return replaced
      // Bind methods to the original object, since private fields are not accessible through a proxy. They keep
      // their properties, such as `keepsNoBytes`.
      const value: unknown = Reflect.get(target, name, target)
      return typeof value === 'function' ? Object.assign(value.bind(target), value) : value
    },
  })
