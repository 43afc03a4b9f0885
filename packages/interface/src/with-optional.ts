/** `T`, with the members `K` optional. Members that a released interface gains must be, since programs implement it. */
export type WithOptional<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>
