import { assert } from "../base/assert.ts";
import type { PersistentMap } from "../base/persistent-map.ts";
import type { BrokerRegistration, ClusterImage, ControllerRegistration } from "./image.ts";
import type { BrokerRegistrationChangeRecord, RegisterBrokerRecord, RegisterControllerRecord } from "./records.ts";
import { brokerFromRecord, controllerFromRecord, mergeBrokerChange } from "./registration.ts";

/**
 * Registrations of brokers and controllers that changed since the previous image (Kafka:
 * ClusterDelta).
 */
export class ClusterDelta {
  readonly image: ClusterImage;
  readonly brokersChanged = new Set<number>();
  readonly controllersChanged = new Set<number>();
  private brokers: PersistentMap<number, BrokerRegistration>;
  private controllers: PersistentMap<number, ControllerRegistration>;

  constructor(image: ClusterImage) {
    this.image = image;
    this.brokers = image.brokers as PersistentMap<number, BrokerRegistration>;
    this.controllers = image.controllers as PersistentMap<number, ControllerRegistration>;
  }

  /** Returns a broker's registration after all replayed records. */
  broker(id: number): BrokerRegistration | undefined {
    return this.brokers.get(id);
  }

  registerBroker(record: RegisterBrokerRecord): void {
    this.put(brokerFromRecord(record));
  }

  unregisterBroker(id: number, epoch: number): void {
    this.requireBroker(id, epoch);
    this.brokers = this.brokers.delete(id);
    this.brokersChanged.add(id);
  }

  setFenced(id: number, epoch: number, fenced: boolean): void {
    this.put({ ...this.requireBroker(id, epoch), fenced });
  }

  changeBroker(record: BrokerRegistrationChangeRecord): void {
    this.put(mergeBrokerChange(this.requireBroker(record.brokerId, record.brokerEpoch), record));
  }

  registerController(record: RegisterControllerRecord): void {
    this.controllers = this.controllers.set(record.controllerId, controllerFromRecord(record));
    this.controllersChanged.add(record.controllerId);
  }

  removeController(id: number): void {
    this.controllers = this.controllers.delete(id);
    this.controllersChanged.add(id);
  }

  apply(): ClusterImage {
    if (this.brokers === this.image.brokers && this.controllers === this.image.controllers) return this.image;
    return { brokers: this.brokers, controllers: this.controllers };
  }

  private put(broker: BrokerRegistration): void {
    this.brokers = this.brokers.set(broker.id, broker);
    this.brokersChanged.add(broker.id);
  }

  private requireBroker(id: number, epoch: number): BrokerRegistration {
    const broker = this.brokers.get(id);
    assert(broker !== undefined && broker.epoch === epoch, `broker ${id} is not registered with epoch ${epoch}`);
    return broker;
  }
}
