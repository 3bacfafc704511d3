// What the provider in web/library uses of Yjs, so that the type check does not need it.
declare module "yjs" {
    export class Doc {
        store: { clients: Map<number, unknown>; pendingStructs: object | null; pendingDs: Uint8Array | null };
        on(type: string, listener: Function): void;
        transact(change: () => void): void;
    }
    export function applyUpdate(doc: Doc, update: Uint8Array, origin?: unknown): void;
    export function encodeStateAsUpdate(doc: Doc, stateVector?: Uint8Array): Uint8Array;
    export function encodeStateVector(doc: Doc): Uint8Array;
    export function mergeUpdates(updates: Uint8Array[]): Uint8Array;
    export function transact(doc: Doc, change: () => void, origin: unknown, local: boolean): void;
}

declare module "y-protocols/awareness" {
    export class Awareness {
        constructor(doc: import("yjs").Doc);
        clientID: number;
        states: Map<number, object>;
        meta: Map<number, object>;
        getLocalState(): object | null;
        setLocalState(state: object | null): void;
        on(type: string, listener: Function): void;
        off(type: string, listener: Function): void;
        destroy(): void;
    }
    export function applyAwarenessUpdate(awareness: Awareness, update: Uint8Array, origin: unknown): void;
    export function encodeAwarenessUpdate(awareness: Awareness, clients: number[]): Uint8Array;
    export function removeAwarenessStates(awareness: Awareness, clients: number[], origin: unknown): void;
}
