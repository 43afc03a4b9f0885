import { type ChangeOptions, type Pin, pinMarks, withoutSearchMark } from '@cluster/interface'
import { differingKeys } from '@cluster/pinset'

const asGiven = (pin: Pin): Pin => ({ ...pin, metadata: withoutSearchMark(pin.metadata) })

/**
 * The options that a write replaces, if the requester wants to know. Neither a greater depth nor the end of an upload's
 * temporary pin takes anything from the user.
 */
export const overwrittenOptions = (before: Pin | undefined, after: Pin, { by }: ChangeOptions): readonly string[] =>
  before === undefined || by?.onOverwrite === undefined || pinMarks(before).uploadFor !== undefined
    ? []
    : differingKeys(asGiven(before), asGiven(after)).filter((key) => key !== 'mode')
