/** Mutants of rollback detection, catch-up and recovery. The seed selects the kind of loss. */
import {
  lossAfterRestore,
  lossInPair,
  recoveryWithRestoredVoter,
  restartInMinimalQuorum,
  restoredVoter,
  returningMajority
} from '../buckets/recovery-scenarios.ts'

export const RECOVERY_EXPERIMENTS = {
  lossAfterRestore,
  lossInPair,
  recoveryWithRestoredVoter,
  restartInMinimalQuorum,
  restoredVoter,
  returningMajority
}

export const RECOVERY_MUTANTS = [
  {
    name: "a restored voter's answer counts for a read",
    experiment: 'restoredVoter',
    file: 'core/src/refs/answers.ts',
    find: 'isEligible ? token : token + ABSTAINED',
    put: 'token'
  },
  {
    name: "a restored registrar's answer counts for a lookup",
    experiment: 'restoredVoter',
    file: 'core/src/refs/registration.ts',
    find: 'isEligible ? token : token + ABSTAINED',
    put: 'token'
  },
  {
    name: 'a restored voter counts its own entry',
    experiment: 'restoredVoter',
    file: 'core/src/refs/quorum-read.ts',
    find: 'pending.own = eligibilityFor(refs, context, pending.id)',
    put: "pending.own = 'counts'"
  },
  {
    name: 'a restart ends a catch-up',
    experiment: 'restoredVoter',
    file: 'core/src/refs/voter-state.ts',
    find: 'isBehind: isBehind || hasLostState',
    put: 'isBehind: hasLostState'
  },
  {
    name: 'a catch-up copies one voter too few',
    experiment: 'restoredVoter',
    file: 'core/src/refs/rules/catch-up.ts',
    find: '.length > group.length - majorityOf(group)',
    put: '.length >= group.length - majorityOf(group)'
  },
  {
    name: 'a running node announces no new counters',
    experiment: 'restoredVoter',
    seed: 2,
    file: 'core/src/refs/rollback-check.ts',
    find: 'if (voter.witnesses.size > 0) advanceCounter(voter)',
    put: ''
  },
  {
    name: 'an idle name stays below its floor',
    experiment: 'lossAfterRestore',
    seed: 3,
    file: 'core/src/refs/catch-up.ts',
    find: 'isWaiting || voter.isBehind ? [] : floorRenewals(refs, context, catchUp)',
    put: '[]'
  },
  {
    name: 'a restarted voter waits for offline voters',
    experiment: 'restartInMinimalQuorum',
    file: 'core/src/refs/eligibility.ts',
    find: 'if (!hasMajorities(own, hasAnswered))',
    put: 'if (own.length > 0)'
  },
  {
    name: 'a restored voter refuses a recovery',
    experiment: 'recoveryWithRestoredVoter',
    file: 'core/src/refs/voter.ts',
    find: 'const isExempt = isNewRecovery(refs, from, proposal.record)',
    put: 'const isExempt = false'
  },
  {
    name: 'the writes of a returning majority are dropped silently',
    experiment: 'returningMajority',
    file: 'core/src/refs/rules/entry.ts',
    find: 'best !== undefined && isFork(one, best)',
    put: 'false'
  },
  {
    name: 'a read trusts that one of two voters never voted',
    experiment: 'lossInPair',
    file: 'core/src/refs/rules/draft.ts',
    find: 'group.length === 2 && ',
    put: 'false && '
  }
] as const
