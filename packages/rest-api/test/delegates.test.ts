import { expect, test } from 'vitest'
import { accountDelegates } from '../src/pinning-service/delegates.ts'

test("an account's 20 delegates include a public address of every node, however many each has", () => {
  const addressesOf = (node: number) => [
    `/ip4/127.0.0.1/tcp/${node}`,
    ...Array.from({ length: 8 }, (_, port) => `/ip4/203.0.113.${node}/tcp/${port}`),
  ]
  const delegates = accountDelegates({ delegates: () => Array.from({ length: 15 }, (_, node) => addressesOf(node)) })
  expect(delegates).toHaveLength(20)
  expect(new Set(delegates.map((address) => address.split('/')[2]))).toEqual(
    new Set(Array.from({ length: 15 }, (_, node) => `203.0.113.${node}`)),
  )
})
