/**
 * Splits a list whose items have no spaces. npm's launcher for PowerShell passes `a,b` on as `a b`,
 * so both separate.
 */
export const splitTypedList = (text: string): string[] => text.trim().split(/\s*,\s*|\s+/);
