// Debian's React is a script, and the library imports a module.
export const { useCallback, useEffect, useMemo, useRef, useState, useSyncExternalStore } = window.React;
