// Debian's React is a script, and the library imports a module.
export const { useCallback, useEffect, useRef, useState, useSyncExternalStore } = window.React;
