// Runs `ordeal-broker --cluster`, which ends with its standard input, and so also if this process dies. index.d.ts has the API.
import { AssertionError } from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { request } from "node:http";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

const PROGRAM = fileURLToPath(new URL("broker/bin/ordeal-broker", import.meta.url));
const NOT_FIRED = 409;

function checked(result) {
  if (!result.error) return result;
  const message = [result.error, result.hint, result.detail].filter(Boolean).join("\n");
  throw result.status === NOT_FIRED ? new AssertionError({ message }) : new Error(message);
}

export async function start(options = {}) {
  const child = spawn(PROGRAM, ["--cluster"], { stdio: ["pipe", "pipe", "inherit"] });
  await once(child, "spawn");
  const exited = once(child, "close");
  child.stdin.on("error", () => {}); // the missing first line shows that it has exited
  child.stdin.write(`${JSON.stringify(options)}\n`);
  for await (const line of createInterface({ input: child.stdout })) {
    return new Cluster(child, exited, checked(JSON.parse(line)));
  }
  throw new Error(`${PROGRAM} exited at once with code ${(await exited)[0]}`);
}

class Cluster {
  #child;
  #exited;
  #control;

  constructor(child, exited, facts) {
    [this.#child, this.#exited, this.#control] = [child, exited, facts.control];
    this.brokers = facts.bootstrap.split(",");
    child.stdout.destroy();
    child.stdin.unref(); // a cluster that was not stopped must not keep this process alive
    child.unref();
  }

  async #call(route, body = {}) {
    const sent = request(`${this.#control}/${route}`, { method: "POST", agent: false });
    const [response] = await once(sent.end(JSON.stringify(body)), "response");
    return checked(await json(response));
  }

  async #begin(route, body) {
    const { id, warning } = await this.#call(route, body);
    if (warning) process.emitWarning(warning);
    const call = (method, options) => this.#call(`faults/${id}/${method}`, options);
    return {
      fired: async () => (await call("state")).fired,
      wait: async (count, timeout) => void (await call("wait", { count, timeout })),
      end: async () => void (await call("end")),
    };
  }

  #ofRequests(route, api, { transactionalId, ...others } = {}, more = {}) {
    return this.#begin(route, { api, transactional_id: transactionalId, ...others, ...more });
  }

  fail = (api, error, requests) => this.#ofRequests("fail", api, requests, { error });
  delay = (api, seconds, requests) => this.#ofRequests("delay", api, requests, { seconds });
  loseResponse = (api, requests) => this.#ofRequests("lose_response", api, requests);
  hold = (api, requests) => this.#ofRequests("hold", api, requests);
  drop = (api, requests) => this.#ofRequests("drop", api, requests);
  expect = (api, requests) => this.#ofRequests("expect", api, requests);
  kill = (node) => this.#begin("kill", { node });
  pause = (node) => this.#begin("pause", { node });
  isolate = (node) => this.#begin("isolate", { node });
  restart = async (node) => void (await this.#call("restart", { node }));
  heal = async () => void (await this.#call("heal"));
  createTopics = async (topics) => void (await this.#call("create_topics", { topics }));
  leader = async (topic, partition) => (await this.#call("leader", { topic, partition })).node;
  moveLeader = async (topic, partition, to) => (await this.#call("move_leader", { topic, partition, to })).node;
  coordinator = async (group) => (await this.#call("coordinator", { group })).node;
  moveCoordinator = async (group, to) => (await this.#call("move_coordinator", { group, to })).node;
  rebalance = async (group) => void (await this.#call("rebalance", { group }));
  fence = async (transactionalId) => void (await this.#call("fence", { transactional_id: transactionalId }));

  async addNode() {
    const { node } = await this.#call("add_node");
    this.brokers = (await this.#call("cluster")).bootstrap.split(",");
    return node;
  }

  async stop() {
    if (this.#child.stdin.writableEnded) return;
    try {
      checked((await this.#call("cluster")).failure ?? {});
    } finally {
      this.#child.ref();
      this.#child.stdin.end();
      await this.#exited;
    }
  }
}
