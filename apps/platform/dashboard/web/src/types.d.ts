// SPDX-License-Identifier: BSD-3-Clause
// Declares the responses of /look (docs/protocol.md#dashboard-api) and the dashboard's own state.

type Tone = 'good' | 'warn' | 'bad' | 'off';
interface Attention { level: 'problem' | 'note'; text: string; advice: string; actor?: ActorAddress; jobKind?: string }
interface ActorAddress { node: string; path: string }
interface Sample { number: number; ago_ms: number; ms: number; commands: number; waits: number[] }
interface ActionResult { error?: string }

interface TreeEvent {
  kind: string; path: string; ago_ms: number;
  reason?: { kind: string; text: string }; t_restart_ms?: number; blocked_ms?: number; from?: number; to?: number;
}

interface Actor {
  id: string; kind: string; state: string; restarts: number; uptime_s: number;
  strategy?: string; last_reason?: string; mailbox?: number; children?: Actor[];
  blocked?: { times: number; longest_ms: number; now_ms: number; message: string };
}

interface Spec {
  restart: string; delay_first_ms: number; delay_max_ms: number; depends_on: string[]; rules: number; carries_mail_over: boolean;
  shutdown_ms?: number; start_timeout_ms?: number; progress_limit_ms?: number; limit?: { restarts: number; ms: number };
}

interface Router {
  service: string; done: number; failed: number; rejected: number; waiting: number;
  workers: { name: string; load: number; done: number; failed: number; state: string }[];
}

/** A node that does not respond has only `id`, `state`, `address`, `down_s` and an empty list of peers. */
interface NodeReport {
  id: string; state: string; peers: { id: string; state: string; rtt_ms: number }[];
  life?: string; is_restart?: boolean; role?: string | null; chosen?: number | null; applied?: number | null; uptime_s?: number;
  connections?: number; door?: string | null; cpu?: number; memory_mib?: number;
  address?: string | null; version?: string | null; app_version?: string | null; disk?: { free_bytes: number; size_bytes: number } | null; down_s?: number | null;
  events?: { last: number; skipped: number; list: TreeEvent[] }; samples?: Sample[]; routers?: Router[];
  tree?: { tree?: Actor }; spec?: Spec | null;
}

interface JobKind { kind: string; paused: boolean; waiting: number; ready: number; running: number; put_aside: number; done: number; retries: number }

interface Partition { name: string; leader: string; replicas: Record<string, string>; moving_from: string; moving_to: string;
  moving_for_s: number; move_is_stuck: boolean; critical_zone: string; bytes: number; requests_per_s: number }

interface KeyStorage { file_bytes: number; free_bytes: number; compaction_bytes: number; budget_bytes: number; unwritten_bytes: number;
  cached_reads: number; disk_reads: number }

interface Backups { enabled: boolean; location: string | null; oldest: string | null; newest: string | null; points: number; bytes: number;
  lag_seconds: number | null; verified: string | null; verified_age_seconds: number | null; activity: string | null; error: string | null }

interface ClusterReport {
  backups?: Backups;
  storage?: Record<string, KeyStorage>;
  partitions?: { copies: number; list: Partition[] };
  cluster: string; by: string; program: string; command_suffix?: string; has_commands?: boolean; is_supervised?: boolean; verdict: string; leader: string | null; votes: number; voters: number; quorum: number;
  takes_tokens: boolean; attention: Attention[]; nodes: NodeReport[]; names: { name: string; owner: string }[]; wait_bounds?: number[] | null;
  job_counts?: { kinds?: JobKind[] }; jobs_put_aside?: { jobs?: Job[]; next?: string };
}

interface Cursor { life: string; events: number; samples: number }
interface ReportQuery { seen: Record<string, Cursor>; node: string; tree: boolean; routers: true; actor?: string; jobs: boolean }
interface Action {
  do: 'kill' | 'drain' | 'move_leader' | 'retry_job' | 'cancel_job' | 'retry_workflow' | 'cancel_workflow' | 'start_workflow_over' |
    'pause_schedule' | 'resume_schedule' | 'run_schedule';
  node?: string; actor?: string; job?: string; workflow?: string; schedule?: string;
}

/** Times use the browser's clock, in milliseconds since 1970. */
interface TimedEvent extends TreeEvent { number: number; node: string; at: number }
interface Bin { traffic: Map<string, { commands: number; ms: number }>; waits: number[]; restarts: number }

/** Records the recent exits of an actor, and the restart after the latest exit. */
interface ExitHistory { address: ActorAddress; count: number; latest: TimedEvent[]; restart?: TimedEvent }

/** Holds the user's selections and settings. */
interface ViewState {
  node: string; actor: string | null; filter: string; shown: Map<string, number>; withRoutine: boolean; withSystemActors: boolean; withShortSpans: boolean;
  tab: Tab; tabStates: Partial<Record<Tab, Partial<TabState>>>;
  isPaused: boolean; isDark: boolean; mayChange: boolean;
  confirmation: { action: Action; title: string; text: string; confirmLabel: string; dismissLabel?: string } | null; outcome: string;
}

/** Views call these functions to handle user input. */
interface Controls {
  choose(change: Partial<ViewState>): void;
  show(address: ActorAddress): void;
  browse(tab: Tab, change: Partial<TabState>): void;
  execute(action: Action): void;
}

interface VNode { tag: string; attributes: Record<string, unknown>; children: (VNode | string)[] }
/** The first cell identifies the row, by its text or its `key`. */
type TableRow = [string | VNode, ...Content[]];
type Content = VNode | string | number | false | null | undefined | Content[];
