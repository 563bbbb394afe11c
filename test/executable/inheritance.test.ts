import { testInheritance } from '../process/inheritance.ts';
import { EXECUTABLE } from './built-file.ts';

testInheritance([EXECUTABLE]);
