export interface Options {
  nodes?: number;
  /** The number of partitions, by name. */
  topics?: Record<string, number>;
  /** Settings of the brokers, with Kafka's names. */
  settings?: Record<string, string>;
}

/** Selects the requests that a fault affects. */
export interface Requests {
  topic?: string;
  partition?: number;
  group?: string;
  transactionalId?: string;
  client?: string;
  /** The default is one request, and null means all. */
  times?: number | null;
  /** The broker handles the request, and the fault affects its response. */
  applied?: boolean;
}

export interface Fault {
  fired(): Promise<number>;
  /** Rejects unless it has fired `count` times (default 1) within `timeout` seconds (default 30). */
  wait(count?: number, timeout?: number): Promise<void>;
  /** Heals the fault and releases what it holds. Rejects if it has never fired. */
  end(): Promise<void>;
}

/** Nodes are numbered from 1. The manual's page on faults in tests describes each method. */
export interface Cluster {
  readonly brokers: string[];
  fail(api: string, error: string, requests?: Requests): Promise<Fault>;
  delay(api: string, seconds: number, requests?: Requests): Promise<Fault>;
  loseResponse(api: string, requests?: Requests): Promise<Fault>;
  hold(api: string, requests?: Requests): Promise<Fault>;
  drop(api: string, requests?: Requests): Promise<Fault>;
  expect(api: string, requests?: Requests): Promise<Fault>;
  kill(node: number): Promise<Fault>;
  pause(node: number): Promise<Fault>;
  isolate(node: number): Promise<Fault>;
  restart(node: number): Promise<void>;
  addNode(): Promise<number>;
  heal(): Promise<void>;
  createTopics(topics: Record<string, number>): Promise<void>;
  leader(topic: string, partition?: number): Promise<number>;
  moveLeader(topic: string, partition?: number, to?: number): Promise<number>;
  coordinator(group: string): Promise<number>;
  moveCoordinator(group: string, to?: number): Promise<number>;
  rebalance(group: string): Promise<void>;
  fence(transactionalId: string): Promise<void>;
  /** Stops the nodes and deletes their data. Rejects if a node has crashed. */
  stop(): Promise<void>;
}

/** Resolves when every node serves and every topic has its leaders. */
export function start(options?: Options): Promise<Cluster>;
