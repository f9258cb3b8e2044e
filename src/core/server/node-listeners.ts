import { hostPortText } from "../base/network-address.ts";
import type { ListenerConfig, NodeConfig } from "../config/node-config.ts";
import type { NetworkError } from "../ports/index.ts";
import type { ListenObserver } from "./front/acceptor.ts";
import type { ListenerInfo } from "./front/request.ts";

export interface NodeListenersHost {
  /** Called when all listeners are bound. */
  onListening(): void;
  onListenFailed(reason: string): void;
}

/** The ports that a node is bound to, and the addresses that it advertises. */
export class NodeListeners implements ListenObserver {
  /** Bound ports, by listener name. */
  readonly ports = new Map<string, number>();
  private readonly config: NodeConfig;
  private readonly host: NodeListenersHost;

  constructor(config: NodeConfig, host: NodeListenersHost) {
    this.config = config;
    this.host = host;
  }

  get areBound(): boolean {
    return this.config.listeners.every(({ name }) => this.ports.has(name));
  }

  onListening(listener: ListenerInfo, port: number): void {
    this.ports.set(listener.name, port);
    if (this.areBound) this.host.onListening();
  }

  onListenFailed(listener: ListenerInfo, error: NetworkError): void {
    const { host, port } = this.config.listeners.find(({ name }) => name === listener.name) as ListenerConfig;
    const advice =
      error.code === "EADDRINUSE"
        ? "Another process is using this port; stop it, or choose another port."
        : error.message;
    this.host.onListenFailed(
      `The listener ${listener.name} cannot listen on ${hostPortText(host || "*", port)} (${error.code}). ${advice}`,
    );
  }

  /** Returns the addresses that brokers and clients use to reach this broker. */
  brokerListeners(): ListenerConfig[] {
    return this.advertised(false);
  }

  /** Returns the addresses that brokers and controllers use to reach this controller. */
  controllerListeners(): ListenerConfig[] {
    return this.advertised(true);
  }

  private advertised(isController: boolean): ListenerConfig[] {
    const { listeners, advertisedListeners, controllerListenerNames, quorumVoters, nodeId } = this.config;
    const advertised: ListenerConfig[] = [];
    for (const listener of listeners) {
      const { name } = listener;
      if (controllerListenerNames.includes(name) !== isController) continue;
      let { host, port, securityProtocol } = advertisedListeners.find((one) => one.name === name) ?? listener;
      const voter = quorumVoters.find(({ id }) => id === nodeId);
      if (isController && voter !== undefined && name === controllerListenerNames[0]) ({ host, port } = voter);
      if (port === 0) port = this.ports.get(name) ?? 0;
      advertised.push({ name, host, port, securityProtocol });
    }
    return advertised;
  }
}
