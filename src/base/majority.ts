export const majority = (voters: number): number => Math.floor(voters / 2) + 1;
