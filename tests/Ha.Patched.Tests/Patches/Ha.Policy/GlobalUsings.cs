// Lets the patched lines use any scheduler stage without a patch for the using directives of each file.
global using Ha.InformationBase.Model;
global using Ha.Policy.Scheduling.Actions;
global using Ha.Policy.Scheduling.Model;
global using Ha.Policy.Scheduling.Ordering;
global using Ha.Policy.Scheduling.Placement;
global using Ha.Policy.Scheduling.Unpack;
