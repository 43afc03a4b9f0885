import { foldSuite } from './fold.suite.ts'

foldSuite(1, 10)
