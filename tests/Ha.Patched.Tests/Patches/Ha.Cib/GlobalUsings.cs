// Lets the patched lines use the planted bugs without a patch for the using directives of each file.
global using Ha.InformationBase.Model;
