export function builtFiles(root: string): string[];
export function ensureBuilt(root: string): void;
