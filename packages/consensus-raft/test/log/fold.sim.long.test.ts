import { foldSuite } from './fold.suite.ts'

foldSuite(11, 40)
