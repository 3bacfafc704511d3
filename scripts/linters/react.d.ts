// The hooks that web/library/react.js uses, so that the type check does not need React.
declare module "react" {
    export function useCallback<Callback extends Function>(callback: Callback, dependencies: unknown[]): Callback;
    export function useEffect(effect: () => (() => void) | undefined, dependencies: unknown[]): void;
    export function useMemo<Value>(make: () => Value, dependencies: unknown[]): Value;
    export function useRef<Value>(initial: Value): { current: Value };
    export function useState<State>(initial: State): [State, (next: State) => void];
    export function useSyncExternalStore<Snapshot>(
        subscribe: (onChange: () => void) => () => void,
        read: () => Snapshot,
        readOnServer: () => Snapshot,
    ): Snapshot;
}
