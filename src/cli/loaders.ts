/**
 * Loads the implementation of a command when it runs, so that no command waits for the modules of
 * others.
 */
import type { ProgramFlags } from '../ops/commands/program-commands.ts';
import type { CliCommandInvocation } from '../ops/terminal/io.ts';

type Loaders = {
  readonly [Name in keyof ProgramFlags]: () => Promise<
    (invocation: CliCommandInvocation<Name>) => Promise<number>
  >;
};

export const LOADERS: Loaders = {
  start: async () => (await import('../console/launch/start.ts')).runStartClusterCommand,
  init: async () => (await import('../ops/manage/init.ts')).runInitCommand,
  sync: async () => (await import('../ops/manage/sync.ts')).runSync,
  renew: async () => (await import('../ops/manage/sync.ts')).runRenew,
  env: async () => (await import('../ops/manage/etcd-access.ts')).runEnv,
  certificate: async () => (await import('../ops/manage/etcd-access.ts')).runCertificate,
  token: async () => (await import('../ops/manage/token.ts')).runToken,
  attach: async () => (await import('../console/launch/attach.ts')).runAttachCommand,
  node: async () => (await import('./node.ts')).runNodeServerCommand,
  guard: async () => (await import('./node.ts')).runGuardCommand,
  ls: async () => (await import('../ops/manage/ls.ts')).runListClustersCommand,
  stop: async () => (await import('../ops/manage/stop.ts')).runStopClusterCommand,
  rm: async () => (await import('../ops/manage/stop.ts')).runRemoveClusterCommand,
  separate: async () => (await import('../ops/manage/separate.ts')).runSeparateCommand,
  sh: async () => (await import('../ops/shell/sh.ts')).runClusterShellCommand,
  import: async () => (await import('../ops/transfer/import.ts')).runImportCommand,
  export: async () => (await import('../ops/transfer/export.ts')).runExportCommand,
  backup: async () => (await import('../ops/backup/backup.ts')).runBackupCommand,
  snapshot: async () => (await import('../ops/backup/etcd-snapshot.ts')).runSnapshotCommand,
  inspect: async () => (await import('../ops/backup/inspect.ts')).runInspectCommand,
  recover: async () => (await import('../ops/backup/recover.ts')).runRecoverCommand,
  restore: async () => (await import('../ops/backup/restore.ts')).runRestoreCommand,
  bench: async () => (await import('../lab/commands/bench.ts')).runBenchmarkCommand,
  simulate: async () => (await import('../lab/commands/simulate.ts')).runSimulationCommand,
  explore: async () => (await import('./explore/explore-command.ts')).runExploreCommand,
  scenario: async () => (await import('../console/launch/scenario.ts')).runScenarioCommand,
  debug: async () => (await import('../console/launch/debug.ts')).runDebugCommand,
  learn: async () => (await import('../console/launch/learn.ts')).runLessonCommand,
  torture: async () => (await import('../console/launch/torture.ts')).runTortureTestCommand,
  check: async () => (await import('../lab/commands/check.ts')).runCheckHistoryCommand,
  replay: async () => (await import('../console/launch/replay.ts')).runReplayRecordingCommand,
  config: async () => (await import('./config.ts')).runConfigCommand,
  completion: async () => (await import('./completion.ts')).runCompletionCommand,
  'complete-line': async () => (await import('./complete-line.ts')).runCompleteLineCommand,
  unpack: async () => (await import('./unpack.ts')).runUnpackCommand,
  'install-step': async () => (await import('./install-step.ts')).runInstallStepCommand,
  reset: async () => (await import('./reset.ts')).runResetTerminalCommand,
};
