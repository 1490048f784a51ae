// SPDX-License-Identifier: BSD-3-Clause
// Declares the responses of /query (docs/protocol.md#dashboard-api) and the state of the application's views.

/** Holds formatted JSON, or null if there is no value. The field is missing without a valid token. */
type UserValue = string | null;
/** `next` is the argument `after` for the next page, or '' on the last page. */
interface Page<Row> { rows: Row[]; next: string }
/** A node that has not answered is null. A node of an older release lacks the fields. */
interface PerNode<Fields> { nodes: Record<string, Partial<Fields> | null> }

interface Job {
  id: string; kind: string; state: string; tries: number; priority: number; due_ms: number | null; every_ms: number; node: string | null; problem: string;
  attempts?: { attempt: number; node: string; at: string | null; problem: string }[]; trace?: string | null; input?: UserValue; result?: UserValue;
}

interface WorkflowStep {
  entry: number; kind: string; name: string; state: string; failures: number; due: string | null; problem?: string;
  started?: string | null; took_ms?: number | null; is_compensation?: boolean; task?: string | null;
}
interface Workflow { id: string; kind: string; state: string; started: string | null; at: string | null; problem?: string; tags?: string[] | null }
interface WorkflowDetails extends Workflow {
  parent: string; waiting_signals: number; compensations_left: number; steps: WorkflowStep[]; trace?: string | null; input?: UserValue; result?: UserValue;
  can_resume?: boolean;
}

interface Schedule {
  name: string; cron: string; time_zone: string; kind: string; next: string; fired: number; skipped: number; last_id: string | null;
  starts?: 'job' | 'workflow'; state?: 'active' | 'paused'; backfills_until?: string | null; problem?: string | null;
}

interface Key { key: string; bytes: number }
interface KeyDetails extends Key {
  state: UserValue; reminders: { name: string; due: string | null }[]; collections?: { name: string; kind: string; items: number | null; bytes: number }[];
}
/** The change feed has no fields. */
interface Index { fields: string | null; kind: 'index' | 'unique' | 'feed'; state: string; percent: number; problem: string | null }

/** `error` needs a token. */
interface Span {
  trace: string; id: string; parent: string; name: string; node: string; start_us: number; duration_us: number; is_entry: boolean; has_failed: boolean;
  detail: string; error?: string;
}

interface RequestCounts { ok: number; refused: number; failed: number; counts: number[] }
interface RequestTotals extends RequestCounts { kind: 'http' | 'service' | 'job'; name: string; bounds: number[] }
/** `perSecond` is null until a node has reported twice. */
interface RequestSummary { name: string; bounds: number[]; total: RequestCounts; recent: RequestCounts; perSecond: number | null }

interface QueryResponses {
  jobs: Page<Job>; job: Job;
  workflow_counts: { states: { state: string; workflows: number }[] }; workflows: Page<Workflow>; workflow: WorkflowDetails;
  schedules: { schedules: Schedule[] };
  key_counts: { services: { service: string; keys: number; bytes: number }[] }; keys: Page<Key>; key: KeyDetails;
  found_keys: Page<Key>; indexes: { indexes: Index[] }; found_workflows: Page<Workflow>;
  requests: PerNode<{ requests: RequestTotals[] }>; traces: PerNode<{ spans: Span[] }>; trace: PerNode<{ spans: Span[] }>;
}

/** Both fields are missing until the first response arrives. */
interface QueryResult<Data> { data?: Data; error?: string }
type QueryRequest = Record<string, string | number | string[]>;

type Tab = 'services' | 'jobs' | 'workflows' | 'schedules' | 'keys' | 'traces';
/** Holds the filters of a tab, the cursors of the pages after the first, and the ID of the selected row. */
interface TabState { filters: Record<string, string | undefined>; cursors: string[]; selected: string }

/** Each tab is drawn from this context. */
interface TabContext extends TabState {
  model: import('./model.js').Model; queries: import('./queries.js').Queries; report: ClusterReport; view: ViewState; controls: Controls;
}
