// SPDX-License-Identifier: BSD-3-Clause
// What /look answers (docs/control-sockets.md#the-page), and what the page keeps of it.

interface Attention { level: 'problem' | 'note'; text: string; advice: string; actor?: Place }
interface Place { node: string; path: string }
interface Sample { number: number; ago_ms: number; ms: number; commands: number; waits: number[] }
interface Refusal { error?: string }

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

/** Of a node that does not answer: `id`, `state` and no peers. */
interface NodeLook {
  id: string; state: string; peers: { id: string; state: string; rtt_ms: number }[];
  life?: string; is_restart?: boolean; role?: string | null; chosen?: number | null; applied?: number | null; uptime_s?: number;
  connections?: number; door?: string | null; cpu?: number; memory_mib?: number;
  events?: { last: number; skipped: number; list: TreeEvent[] }; samples?: Sample[]; routers?: Router[];
  tree?: { tree?: Actor }; spec?: Spec | null;
}

interface JobKind { kind: string; paused: boolean; waiting: number; ready: number; running: number; put_aside: number; done: number; retries: number }
interface Job { id: string; kind: string; tries: number; problem: string }

interface Look {
  cluster: string; by: string; program: string; has_commands?: boolean; is_supervised?: boolean; verdict: string; leader: string | null; votes: number; voters: number; quorum: number;
  takes_tokens: boolean; attention: Attention[]; nodes: NodeLook[]; names: { name: string; owner: string }[]; wait_bounds: number[];
  job_counts?: { kinds?: JobKind[] }; jobs_put_aside?: { jobs?: Job[]; next?: string };
}

interface Seen { life: string; events: number; samples: number }
interface Question { seen: Record<string, Seen>; node: string; tree: boolean; routers: true; actor?: string; jobs: boolean; jobs_after?: string }
interface Order { do: 'kill' | 'drain' | 'move_leader' | 'retry_job'; node?: string; actor?: string; job?: string }

/** Times are those of the browser, in milliseconds since 1970. */
interface Happening extends TreeEvent { number: number; node: string; at: number }
interface Bin { traffic: Map<string, { commands: number; ms: number }>; waits: number[]; restarts: number }

/** How an actor has ended lately. */
interface Ends { place: Place; count: number; latest: Happening[]; back?: Happening }

/** What the user has chosen. */
interface Choice {
  node: string; actor: string | null; filter: string; shown: Map<string, number>; withRoutine: boolean;
  isPaused: boolean; isDark: boolean; mayChange: boolean;
  question: { order: Order; title: string; text: string; yes: string } | null; outcome: string;
}

/** What a view may do. */
interface Controls {
  choose(change: Partial<Choice>): void;
  show(place: Place): void;
  carryOut(order: Order): void;
}

interface Shape { tag: string; attributes: Record<string, unknown>; children: (Shape | string)[] }
type Content = Shape | string | number | false | null | undefined | Content[];
